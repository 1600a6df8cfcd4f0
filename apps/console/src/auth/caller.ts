import { type IndexFilter, isOutputCause } from '@reeve/task-index';
import { NOTICE_QUEUE } from '@reeve/tasks';
import { type ApiError, notAllowed } from '../api/api-error.ts';
import { excerpt } from '../api/excerpt.ts';
import { coversQueue, listRights, READ_ONLY_RIGHTS, type Right, type Rights } from './rights.ts';
import { LINK_USER_NAME, type Person } from './users/person.ts';
import type { User } from './users/user.ts';

/** The authenticated client of a request. */
export interface Caller {
  /** An API key, a sign-in link, or a user whom an identity provider or a proxy has authenticated. */
  readonly kind: 'key' | 'link' | 'user';
  /** Stable and unique across kinds: the name of an API key or a link, `oidc:SUBJECT` or `proxy:NAME`. */
  readonly id: string;
  /** Recorded in the audit log and on tasks. */
  readonly name: string;
  /** Test them with `hasRight`. */
  readonly rights: Rights;
  /** The queues that this request can reach: those in which the caller holds the route's right. Absent means all. */
  readonly queues?: readonly string[];
  /** The client's IP address. Only a trusted proxy can report it. */
  readonly address?: string;
  /** Present for the kind `user`. */
  readonly user?: User;
  /** The person behind the credentials. The links that a console prints at its start have none. */
  readonly person?: Person;
  /** Present for a session: the names under which Sign out ends it. */
  readonly sessionNames?: readonly string[];
  /** When the credentials expire. */
  readonly expiresAt?: number;
}

/** Whether the caller holds a right in `queue`. Without one: in every queue that the request can reach. */
export function hasRight({ rights, queues }: Caller, right: Right, queue?: string): boolean {
  const scope = rights[right];
  if (scope === undefined || scope === 'all') return scope === 'all';
  return (queue === undefined ? queues : [queue])?.every((one) => scope.includes(one)) === true;
}

/** @throws ApiError `not_allowed` unless `hasRight` */
export function requireRight(caller: Caller, right: Right, queue?: string): void {
  if (!hasRight(caller, right, queue)) throw missingRightError(caller, right);
}

/** Restricts a request to the queues in which the caller holds a right. @throws ApiError `not_allowed` if there are none */
export function narrowTo(caller: Caller, right: Right): Caller {
  const scope = caller.rights[right];
  if (scope === 'all') return caller;
  const queues = caller.queues?.filter((queue) => coversQueue(scope, queue)) ?? scope ?? [];
  if (queues.length === 0) throw missingRightError(caller, right);
  return { ...caller, queues };
}

function missingRightError(caller: Caller, right: Right): ApiError {
  const scope = caller.rights[right];
  const isReadOnly = caller.kind !== 'user' && listRights(caller.rights).every((one) => READ_ONLY_RIGHTS.includes(one));
  const fact =
    typeof scope === 'object'
      ? `has the "${right}" right only for: ${scope.join(', ')}`
      : `${isReadOnly ? 'is read-only and ' : ''}lacks the "${right}" right`;
  const advice =
    caller.kind === 'user'
      ? `Ask an administrator of the console for a grant with the "${right}" right.`
      : `Create an API key with that right: reeve token create NAME --may ${right}`;
  return notAllowed(`${describeCaller(caller)} ${fact}.`, advice);
}

/** The subject of an error message. */
export function describeCaller({ kind, name }: Caller): string {
  return kind === 'user' ? `User "${excerpt(name)}"` : 'This API key';
}

/** @throws ApiError `not_allowed` if the caller is restricted to some queues */
export function requireAllQueues(caller: Caller): void {
  const { kind, name, queues } = caller;
  if (queues === undefined) return;
  const [subject, advice] =
    kind === 'user'
      ? [`user "${excerpt(name)}"`, 'Ask an administrator of the console for a grant without a queue restriction.']
      : ['the API key', 'Use an API key without a queue restriction.'];
  throw notAllowed(
    `This request needs access to all queues, but ${subject} is restricted to: ${queues.join(', ')}.`,
    advice,
  );
}

/** @throws ApiError `not_allowed` if the caller is restricted to other queues */
export function requireQueue(caller: Caller, queue: string): void {
  if (caller.queues?.includes(queue) === false) throw foreignQueueError(caller, `queue "${excerpt(queue)}"`);
}

/** Like `requireQueue`, but does not reveal the name of the task's queue. @throws ApiError `not_allowed` */
export function requireQueueOfTask(caller: Caller, { queue }: { readonly queue: string }): void {
  if (caller.queues?.includes(queue) === false) throw foreignTaskError(caller);
}

export function foreignTaskError(caller: Caller): ApiError {
  return foreignQueueError(caller, 'the queue of that task');
}

function foreignQueueError(caller: Caller, queue: string): ApiError {
  const allowed = caller.queues?.join(', ');
  const message =
    caller.kind === 'user'
      ? `${describeCaller(caller)} may not do this in ${queue}, only in: ${allowed}.`
      : `This API key cannot access ${queue}. It is restricted to: ${allowed}.`;
  return notAllowed(message);
}

/** @throws ApiError `not_allowed` for the notification queue, whose messages Reeve signs as its own */
export function rejectReservedQueue(queue: string): void {
  if (queue !== NOTICE_QUEUE) return;
  const advice = 'To call a webhook when a task finishes, set "notify" on the task.';
  throw notAllowed(`Queue "${queue}" is reserved for Reeve's notifications.`, advice);
}

/**
 * Restricts a filter to the caller's queues, and a condition on payloads or output to those in which the caller may see them.
 *
 * @throws ApiError `not_allowed` for `text` or the cause of an output without the "payloads" right
 */
export function restrictFilter<T extends IndexFilter>(caller: Caller, filter: T): T {
  const { text, cause, search, queue } = filter;
  const { queues } = text !== undefined || cause?.some(isOutputCause) ? narrowTo(caller, 'payloads') : caller;
  const { payloads = [] } = caller.rights;
  return {
    ...filter,
    ...(queues && { queue: queue?.filter((one) => queues.includes(one)) ?? queues }),
    ...(search !== undefined && payloads !== 'all' && { payloadQueues: payloads }),
  };
}

/** Returns the name to record for a change. The user of a link without an owner may give any name; other callers are always named too. */
export function formatAuthor({ kind, name }: Caller, claimed?: string): string {
  if (claimed === undefined) return name;
  return kind === 'link' && name === LINK_USER_NAME ? claimed : `${claimed}, by ${name}`;
}
