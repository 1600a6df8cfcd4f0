import { CodedError } from '@reeve/base';

export interface OutboxFacts {
  readonly code: /** An option is invalid. */
    | 'invalid_argument'
    /** The table belongs to another outbox, or the outbox to another table. */
    | 'outbox_conflict'
    | 'outbox_unknown'
    | 'outbox_in_use'
    | 'database_unavailable'
    /** The relay no longer knows what it has written, or has a successor. */
    | 'deposed';
  /** How to fix the problem. */
  readonly advice?: string;
}

/** A relay cannot start or continue. No message holds a password. */
export class OutboxError extends CodedError<OutboxFacts> {}
