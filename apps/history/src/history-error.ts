import { CodedError } from '@reeve/base';

export interface HistoryFacts {
  readonly code:
    | 'blob_store_failing'
    | 'blob_store_unusable'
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
