import { CodedError } from '@reeve/base';
import { ERRORS, type ErrorName } from '@reeve/wire';

/**
 * Whether a failed request took effect. `failed` means it did not. `unknown` means the connection was lost or the
 * deadline passed after the request was sent, so it is only safe to retry if it is idempotent.
 */
export type Outcome = 'failed' | 'unknown';

const OWN_MESSAGES = {
  /** The request timed out. */
  deadline_exceeded: 'the request timed out',
  /** The caller's AbortSignal fired. */
  aborted: 'the request was aborted',
  /** The client was closed. */
  client_closed: 'the client is closed',
  /** The number of queued requests reached `waitingMax`. */
  too_many_requests: 'the request queue is full; reduce concurrency or increase waitingMax',
  /** A connect string, path or option is invalid. */
  invalid_argument: 'invalid argument',
  /** The server does not support the operation. */
  engine_unsupported: 'the server does not support this operation',
  /** No server responded in time. */
  unreachable: 'no server responded in time',
  /** A watch iterator fell too far behind and events were dropped. Read the znodes again. */
  watch_overflow:
    'watch events were dropped because the consumer is too slow; create a new watch and read the znodes again',
} as const;

/** Error codes of the ZooKeeper protocol, plus the codes that the client raises itself. */
export type ClientErrorCode = Exclude<ErrorName, 'ok'> | keyof typeof OWN_MESSAGES;

/** Structured details of a failed request. */
export interface ClientFacts {
  readonly code: ClientErrorCode;
  readonly outcome: Outcome;
  /** The operation, such as `create`. */
  readonly op?: string;
  readonly path?: string;
  /** For `unreachable`: why the last connection attempt failed. */
  readonly reason?: string;
  /** For a failed multi: the zero-based index of the operation that failed. */
  readonly failedPart?: number;
}

/**
 * The error type of all client operations. Check `error.facts.outcome` before retrying a write.
 *
 * @example
 * if (error instanceof ClientError && error.code === 'node_exists') return 'already exists';
 */
export class ClientError extends CodedError<ClientFacts> {}

/** Creates a `ClientError`. `detail` overrides the default message for the code. */
export function clientError(facts: ClientFacts, detail?: string): ClientError {
  const subject = [facts.op, facts.path].filter((part) => part !== undefined && part !== '').join(' ');
  const part = facts.failedPart === undefined ? '' : ` (part ${facts.failedPart})`;
  const caution = facts.outcome === 'unknown' ? '; the operation may still have taken effect' : '';
  const reason = `${detail ?? defaultMessage(facts.code)}${caution}`;
  return new ClientError(facts, subject === '' ? reason : `${subject}${part}: ${reason}`);
}

function defaultMessage(code: ClientErrorCode): string {
  return code in OWN_MESSAGES ? OWN_MESSAGES[code as keyof typeof OWN_MESSAGES] : ERRORS[code as ErrorName].message;
}
