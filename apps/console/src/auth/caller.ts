import type { IndexFilter } from '@reeve/task-index';
import { NOTICE_QUEUE } from '@reeve/tasks';
import { ApiError } from '../api/api-error.ts';
import { excerpt } from '../api/excerpt.ts';
import { READ_ONLY_RIGHTS, type Right } from './rights.ts';

/** Name of a user who signed in with the full-access link. It is stored in the audit log. */
export const LINK_USER_NAME = 'the console';

/** The authenticated client of a request. */
export interface Caller {
  /** Recorded in the audit log and on tasks. */
  readonly name: string;
  readonly may: readonly Right[];
  /** Restricts the caller to these queues. Absent means all queues. */
  readonly queues?: readonly string[];
  /** When the credentials expire. */
  readonly expiresAt?: number;
}

/** @throws ApiError `not_allowed`, naming the missing right */
export function requireRight({ may }: Caller, right: Right): void {
  if (may.includes(right)) return;
  const advice = `Sign in with a full-access link, or create an API key with: reeve token create NAME --may ${right}`;
  const isReadOnly = may.every((one) => READ_ONLY_RIGHTS.includes(one));
  const subject = isReadOnly ? 'This API key is read-only and' : 'This API key';
  throw new ApiError({ code: 'not_allowed', advice }, `${subject} lacks the "${right}" right.`);
}

/** @throws ApiError `not_allowed` if the caller is restricted to some queues */
export function requireAllQueues({ queues }: Caller): void {
  if (queues === undefined) return;
  const advice = 'Use an API key without a queue restriction.';
  throw new ApiError(
    { code: 'not_allowed', advice },
    `This request needs access to all queues, but the API key is restricted to: ${queues.join(', ')}.`,
  );
}

/** @throws ApiError `not_allowed` if the caller is restricted to other queues */
export function requireQueue({ queues }: Caller, queue: string): void {
  if (queues === undefined || queues.includes(queue)) return;
  throw new ApiError(
    { code: 'not_allowed' },
    `This API key cannot access queue "${excerpt(queue)}". It is restricted to: ${queues.join(', ')}.`,
  );
}

/** Like `requireQueue`, but does not reveal the name of the task's queue. @throws ApiError `not_allowed` */
export function requireQueueOfTask(caller: Caller, { queue }: { readonly queue: string }): void {
  if (caller.queues?.includes(queue) === false) throw foreignTaskError(caller);
}

export function foreignTaskError({ queues = [] }: Caller): ApiError {
  return new ApiError(
    { code: 'not_allowed' },
    `This API key cannot access the queue of that task. It is restricted to: ${queues.join(', ')}.`,
  );
}

/** @throws ApiError `not_allowed` for the notification queue, whose messages Reeve signs as its own */
export function rejectReservedQueue(queue: string): void {
  if (queue !== NOTICE_QUEUE) return;
  const advice = 'To call a webhook when a task finishes, set "notify" on the task.';
  throw new ApiError({ code: 'not_allowed', advice }, `Queue "${queue}" is reserved for Reeve's notifications.`);
}

/**
 * Restricts a filter to the caller's queues.
 *
 * @throws ApiError `not_allowed` for a text search without the "payloads" right, which would reveal payloads
 */
export function restrictFilter<T extends Pick<IndexFilter, 'queue' | 'text'>>(caller: Caller, filter: T): T {
  if (filter.text !== undefined) requireRight(caller, 'payloads');
  const { queues } = caller;
  if (queues === undefined) return filter;
  return { ...filter, queue: filter.queue?.filter((queue) => queues.includes(queue)) ?? queues };
}

/** Returns the name to record for a change. A link user may give any name; other callers are always named too. */
export function formatAuthor({ name }: Caller, claimed?: string): string {
  if (claimed === undefined) return name;
  return name === LINK_USER_NAME ? claimed : `${claimed}, by ${name}`;
}
