import { CodedError } from '@reeve/base';

export interface HistoryFacts {
  readonly code:
    | 'database_unavailable'
    | 'database_conflict'
    | 'directory_locked'
    | 'directory_unusable'
    | 'disk_low'
    | 'deposed'
    | 'commits_lost'
    | 'listen_failed'
    | 'znode_unreadable';
  /** How to fix the problem. */
  readonly advice?: string;
}

/** The history process cannot start, or cannot archive. */
export class HistoryError extends CodedError<HistoryFacts> {}
