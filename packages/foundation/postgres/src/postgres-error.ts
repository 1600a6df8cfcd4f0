import { CodedError } from '@reeve/base';

/** A URL is invalid, or names no server that accepts writes. */
export class PostgresError extends CodedError<{ readonly code: 'database_unavailable'; readonly advice: string }> {}
