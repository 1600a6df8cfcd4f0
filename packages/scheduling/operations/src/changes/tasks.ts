import { copyArgument, findTimeAdvice, toDateIfTemporal } from '@reeve/base';
import { audited, recordEvent } from '@reeve/sdk-core/audit/audited';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { decryptStored } from '@reeve/sdk-core/encryption/tasks';
import { takeOptions } from '@reeve/sdk-core/options/known-options';
import { ReeveError } from '@reeve/sdk-core/reeve-error';
import {
  FILTER_FIELDS,
  type FilterTime,
  requireFields,
  type TaskFilter,
  toIndexFilter,
} from '@reeve/sdk-core/results/task-filter';
import type { RetryFlags } from '@reeve/sdk-core/results/task-handle';
import {
  invalidArgument,
  quoteValue,
  requireBoolean,
  requireCount,
  requireQueueName,
  requireText,
} from '@reeve/sdk-core/submit/argument-checks';
import { taskIdOf } from '@reeve/sdk-core/submit/task-id';
import { LargeValues } from '@reeve/sdk-core/values/large-values';
import { type Change, chosenBy, type IndexFilter, isMistakenTimestamp, TIME_FIELDS } from '@reeve/task-index';
import { type BlobReference, CANCEL_REASON_MAX, NOTICE_QUEUE } from '@reeve/tasks';
import { listDecoded } from '../history/list-archived.ts';
import { MatchingTasks } from '../query/matching-tasks.ts';
import type { PageOptions, TaskPage } from '../query/task-list.ts';
import { type ChangeOrder, changeTasks } from './change-tasks.ts';
import { type RepinOptions, repinTask, requireRepinTarget } from './repin-tasks.ts';
import { selectTasks } from './select-tasks.ts';

/** Options of every bulk change. It has no overall deadline; each of its requests has the connection's timeout. */
export interface BulkOptions extends Pick<CallOptions, 'signal'> {
  /** Counts the tasks without changing them. */
  readonly dryRun?: boolean | undefined;
  /** Changes only this many tasks, newest first. A retry prefers the tasks that have gone longest without one. */
  readonly limit?: number | undefined;
  /** Maximum number of changes per second. */
  readonly perSecond?: number | undefined;
  /**
   * Leaves alone the tasks that are submitted, retried or finished after this time, from which ages in the filter count
   * too. Default: now. To continue an interrupted change, repeat the call with the same value.
   */
  readonly upTo?: Date | number | undefined;
}

/** Options for `tasks.cancel()`. */
export interface BulkCancelOptions extends BulkOptions {
  /** Who cancels the tasks. Default: `sdk`. */
  readonly by?: string | undefined;
  readonly reason?: string | undefined;
  /** Also cancels their descendants, except detached ones. */
  readonly cascade?: boolean | undefined;
  /** Skips the clean-up steps of durable handlers and workflows. */
  readonly force?: boolean | undefined;
}

/** Options for `tasks.retry()`. `from` and `fromRelease` also select the tasks that have such work. */
export interface BulkRetryOptions extends BulkOptions, RetryFlags {
  /** Who retries the tasks. Default: `sdk`. */
  readonly by?: string | undefined;
  /** Also retries at-most-once tasks, which may already have done their work. */
  readonly includeOnce?: boolean | undefined;
}

/** Options for `tasks.move()`. */
export interface BulkMoveOptions extends BulkOptions {
  /** The target queue. */
  readonly to: string;
}

/** The result of a bulk change. */
export interface BulkResult extends Pick<TaskPage, 'incomplete'> {
  /** The number of selected tasks. */
  readonly tasks: number;
  /** How many of them were changed. */
  readonly done: number;
  /** How many no longer qualified when their turn came, were not deleted because an unfinished task needs them, or were not retried because a newer task has their debounce key or has superseded them meanwhile. */
  readonly skipped: number;
  /** How many could not be retried, because their deduplication key is held, they cannot resume, or their plan has changed into a refusal. */
  readonly failed: number;
  /** The matches that a retry did not select: at-most-once work, descendants of a selected task, tasks with a rerun, tasks whose retry is refused, the steps and children of a deleted workflow or durable task, and tasks with `unique.latestOnly` that a later task has superseded. */
  readonly leftOut: {
    readonly once: number;
    readonly children: number;
    readonly rerun: number;
    readonly refused: number;
    readonly orphaned: number;
    readonly superseded: number;
  };
  /** The matches that a retry did not select, because they exist only in history. Unless `complete`, there may be more. */
  readonly archived?: { readonly tasks: number; readonly complete: boolean };
  /** For a retry: names the succeeded calls that its flags repeat, and gives its first refusal. */
  readonly warning?: string;
}

type AnyOptions = BulkCancelOptions & BulkRetryOptions & Partial<BulkMoveOptions>;

const OWN_OPTIONS: Readonly<Record<Change, readonly (keyof AnyOptions)[]>> = {
  cancel: ['by', 'reason', 'cascade', 'force'],
  retry: ['by', 'keep', 'repeatCaught', 'from', 'fromRelease', 'fresh', 'force', 'includeOnce'],
  move: ['to'],
  repin: ['to', 'force'],
  delete: [],
};

const BULK_OPTIONS = ['dryRun', 'limit', 'perSecond', 'upTo'] as const;

/** Lists, counts and changes tasks by filter. Each call reads the candidates, so `state` and `since` make it faster. */
export class Tasks {
  readonly #session: ReeveSession;

  constructor(session: ReeveSession) {
    this.#session = session;
  }

  /** Downloads a large value that a report holds as a reference, such as `payloadBlob` or `resultBlob`. */
  async readValue(blob: BlobReference, given?: CallOptions): Promise<unknown> {
    const options = takeOptions(given, 'tasks.readValue()');
    if (typeof blob?.id !== 'string' || !Number.isInteger(blob.bytes))
      throw invalidArgument('readValue() requires a reference, such as `status.resultBlob`. An inline value has none.');
    const { connection } = this.#session;
    const stored = await decryptStored(connection, await LargeValues.of(this.#session).load(blob, options));
    return connection.codec.decode(stored, 'value');
  }

  /** Returns one page of tasks, newest first, including archived ones. Only the last page has no `next`. */
  async list(filter: TaskFilter = {}, options: PageOptions & CallOptions = {}): Promise<TaskPage> {
    requireFields(options, 'option', ['limit', 'before', 'signal', 'timeoutMs']);
    const { limit, before, ...call } = options;
    return listDecoded(this.#session, { filter: parseFilter(filter), limit, before }, call);
  }

  /** Counts the matching tasks, without those that exist only in history. */
  async count(filter: TaskFilter = {}, options: Pick<CallOptions, 'signal'> = {}): Promise<number> {
    requireFields(options, 'option', ['signal']);
    return new MatchingTasks(this.#session, parseFilter(filter)).count(options.signal ?? new AbortController().signal);
  }

  /**
   * Cancels waiting and running tasks. Resolves when they have finished, or none of them has for two seconds.
   *
   * @example
   * const { done } = await reeve.tasks.cancel({ queue: 'mail', fairnessKey: 'acme' });
   */
  cancel(filter: TaskFilter, options: BulkCancelOptions = {}): Promise<BulkResult> {
    return this.#change('cancel', filter, options);
  }

  /** Reruns finished tasks: the failed, lost and expired ones, unless the filter has a `state`. */
  retry(filter: TaskFilter, options: BulkRetryOptions = {}): Promise<BulkResult> {
    return this.#change('retry', filter, options);
  }

  /** Moves waiting tasks that have no attempts to another queue. */
  move(filter: TaskFilter, options: BulkMoveOptions): Promise<BulkResult> {
    return this.#change('move', filter, options);
  }

  /** Moves one pinned task to another release, from its next attempt on. Rejects with `invalid_argument` if it is not pinned. */
  repin(taskId: string, options: RepinOptions): Promise<void>;
  /**
   * Moves pinned tasks to another release: the unfinished ones, unless the filter has a `state`.
   *
   * @example
   * await reeve.tasks.repin({ pinnedTo: 'v41' }, { to: 'v42' });
   */
  repin(filter: TaskFilter, options: RepinOptions & BulkOptions): Promise<BulkResult>;
  async repin(tasks: string | TaskFilter, given: RepinOptions & BulkOptions): Promise<unknown> {
    requireFields(given, 'option', ['to', 'force', 'signal', ...(typeof tasks === 'string' ? [] : BULK_OPTIONS)]);
    const which = copyArgument(tasks);
    const options = takeOptions(given, 'tasks.repin()', ['to', 'force', ...BULK_OPTIONS]);
    await requireRepinTarget(this.#session, options);
    if (typeof which === 'string') {
      const facts = { call: 'tasks.repin()', object: `task:${which}`, about: { to: options.to } };
      const repin = () => repinTask(this.#session, taskIdOf(which), options);
      return audited(this.#session, { action: 'task.repin', ...facts }, repin);
    }
    const { to, ...rest } = options;
    return this.#change('repin', which, to === null ? rest : { ...rest, to });
  }

  /** Deletes finished tasks with their payloads, results and logs, also from history. Rejects with `history_unavailable` if it misses the archive. */
  delete(filter: TaskFilter, options: BulkOptions = {}): Promise<BulkResult> {
    return this.#change('delete', filter, options);
  }

  async #change(action: Change, which: TaskFilter, given: AnyOptions): Promise<BulkResult> {
    checkOptions(action, given);
    const filter = copyArgument(which);
    const options = takeOptions(given, `tasks.${action}()`, [...OWN_OPTIONS[action], ...BULK_OPTIONS]);
    const { by, to, limit, dryRun } = options;
    const apply = () => this.#apply(action, filter, options);
    const call = { action: `tasks.${action}`, call: `tasks.${action}()`, by, about: { filter, to, limit } } as const;
    return dryRun === true ? apply() : audited(this.#session, call, apply);
  }

  async #apply(action: Change, given: TaskFilter, options: AnyOptions): Promise<BulkResult> {
    const { signal = new AbortController().signal, dryRun, limit, includeOnce, by = 'sdk', ...rest } = options;
    const upTo = parseUpTo(options.upTo);
    // A release selects tasks by itself.
    const wanted = options.fromRelease !== undefined && Object.keys(given ?? {}).length === 0 ? { since: 0 } : given;
    const filter = parseChangeFilter(action, wanted, Math.min(upTo, Date.now()));
    const choice = { do: action, filter, upTo, once: includeOnce ? ('too' as const) : undefined };
    const selection = await selectTasks(this.#session, choice, { ...rest, signal, limit });
    const { counts, incomplete, archived, warning, ...selected } = selection;
    let progress = { tasks: selected.taskIds.length, done: 0, skipped: 0, failed: 0 };
    const audit: ChangeOrder['audit'] = (step) =>
      recordEvent(this.#session, { ...step, call: `tasks.${action}()`, by: options.by });
    const order = { audit, ...rest, ...selected, ...(incomplete && { incomplete }), do: action, by };
    if (dryRun !== true) for await (const update of changeTasks(this.#session, order, { signal })) progress = update;
    if (signal.aborted)
      throw new ReeveError(
        { code: 'aborted', advice: `To continue, repeat the call with { upTo: ${upTo} }.` },
        `Aborted after ${progress.done} of ${progress.tasks} tasks.`,
      );
    return {
      ...progress,
      leftOut: counts.leftOut,
      ...(archived && { archived }),
      ...(incomplete && { incomplete }),
      ...(warning && { warning }),
    };
  }
}

function parseFilter(filter: TaskFilter, now?: number): IndexFilter {
  requireFields(filter, 'filter', FILTER_FIELDS);
  return toIndexFilter(filter, now);
}

function parseUpTo(upTo: Date | number = Date.now()): number {
  const time = toDateIfTemporal(upTo);
  const ms = time instanceof Date ? time.getTime() : time;
  if (!Number.isSafeInteger(ms))
    throw invalidArgument(`Invalid \`upTo\` ${quoteValue(upTo)}: expected a Date or epoch milliseconds.`, {
      advice: findTimeAdvice(upTo),
    });
  return ms;
}

function requirePlausibleTime(given: FilterTime | undefined, name: (typeof TIME_FIELDS)[number]): void {
  const time = toDateIfTemporal(given);
  // An early date can be meant, unless it is what `new Date()` makes of epoch seconds: the second half of January 1970.
  const isSeconds = time instanceof Date && time.getTime() >= 1e9 && time.getTime() < 2.5e9;
  if (!isSeconds && !(typeof time === 'number' && isMistakenTimestamp(name, time))) return;
  throw invalidArgument(`Invalid \`${name}\` ${Number(time)}: as milliseconds since the epoch, that is before 1974.`, {
    advice:
      "For an age, pass a string such as '2h'. Multiply epoch seconds by 1000. To select all tasks, pass { since: 0 }.",
  });
}

function parseChangeFilter(action: Change, given: TaskFilter, now: number): IndexFilter {
  const filter = parseFilter(given, now);
  for (const name of TIME_FIELDS) requirePlausibleTime(given[name], name);
  // With `{ queue, fairnessKey: user.tenant }`, a missing tenant must not select the tasks of all tenants.
  const hasValue = (name: keyof TaskFilter) =>
    name === 'rootsOnly' ? given.rootsOnly !== undefined : (name === 'tags' ? 'tag' : name) in filter;
  const unset = FILTER_FIELDS.find((name) => name in given && !hasValue(name));
  if (unset !== undefined)
    throw invalidArgument(`The filter \`${unset}\` of tasks.${action}() has no value.`, {
      advice: 'Give it a value, or leave it out.',
    });
  if (Object.keys(filter).length === 0)
    throw invalidArgument(`tasks.${action}() requires a filter.`, {
      advice: "Example: { queue: 'mail' }. To select all tasks, pass { since: 0 }.",
    });
  const states = filter.state ?? ((filter.phase ?? filter.awaitingSignal) ? (['waiting'] as const) : []);
  if (states.length > 0 && chosenBy({ do: action, filter: { state: states }, upTo: 0 }).state?.length === 0)
    throw invalidArgument(`tasks.${action}() does not apply to ${states.join(' or ')} tasks.`, {
      advice: 'Cancel unfinished tasks, move waiting ones, and retry or delete finished ones.',
    });
  return filter;
}

function checkOptions(action: Change, options: AnyOptions): void {
  requireFields(options, 'option', [...OWN_OPTIONS[action], ...BULK_OPTIONS, 'signal']);
  for (const name of ['dryRun', 'cascade', 'force', 'includeOnce'] as const) requireBoolean(options[name], name);
  for (const name of ['limit', 'perSecond'] as const) requireCount(options[name], name);
  for (const name of ['by', 'reason'] as const) {
    requireText(options[name], name);
    if ((options[name]?.length ?? 0) > CANCEL_REASON_MAX)
      throw invalidArgument(`\`${name}\` must have at most ${CANCEL_REASON_MAX} characters.`);
  }
  if (action === 'move') requireQueueName(options.to, 'to');
  if (action === 'move' && options.to === NOTICE_QUEUE)
    throw invalidArgument(`Queue "${NOTICE_QUEUE}" is reserved for Reeve's notifications.`);
}
