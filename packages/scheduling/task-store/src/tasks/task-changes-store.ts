import type { Coordination, RequestOptions, TransactionPart } from '@reeve/client';
import {
  buildCancellation,
  type Cancellation,
  type Canceller,
  changedSpec,
  decodeRetried,
  decodeRetryCall,
  dueRetry,
  type EarlierOutcomes,
  encodeFamilyRequest,
  findValue,
  isWorkflow,
  type Layout,
  noticeMark,
  type PrepareRequest,
  type Retried,
  type SpecChange,
  type Stop,
  type TaskId,
  toPagePart,
  type Work,
  withoutPin,
  withRetried,
} from '@reeve/tasks';
import { type KeyedChild, planChildKeyChecks } from '../families/child-keys.ts';
import {
  dropNeeded,
  markOnceParents,
  planIncompleteMarks,
  planResumableCheck,
  requireResumable,
  requireUnneededOutcome,
  splitGenerations,
} from '../families/needed-tasks.ts';
import type { RetryWrite } from '../families/plan-task-retry.ts';
import { addBucket, planJournalDeletes } from '../journals/journal-folders.ts';
import { keepJoiners } from '../keys/join-store.ts';
import { planUndoneMarkers } from '../keys/key-holders.ts';
import { reclaimParts } from '../keys/unique-store.ts';
import { type WriteItems, writeMulti } from '../multi-write.ts';
import { bindPlan } from '../primary/bind-plan.ts';
import { notifyJoiners, planOwedNotices } from '../primary/owed-notices.ts';
import { readStatusOutlines } from '../reads/read-pages.ts';
import { existAll, findRecord, readAll, selectExisting, toZnode } from '../reads/read-records.ts';
import { TaskStoreError } from '../task-store-error.ts';
import { planCancelRequest } from '../workers/cancel-requests.ts';
import { planPin } from './pin-writes.ts';
import {
  changeRuns,
  type GuardedOptions,
  isQueuedAfter,
  isSameRun,
  type RunChange,
  type RunWrite,
  runNumber,
  type TaskRun,
  toRunCheck,
  type WriteTarget,
} from './run-guard.ts';
import { withWork } from './spec-bytes.ts';

/** Bounds `Retried.askedBefore`, which is stored with the spec. The latest names stay. */
const ASKED_SIGNALS_MAX = 200;

/** The tasks that a call changed. It did not apply to the others. */
export type ChangedTasks = readonly TaskId[];

interface OpenRunOptions extends GuardedOptions {
  /** A run that was queued later is left alone, because it is not the one that a bulk change has selected. */
  readonly queuedUntil?: number | undefined;
}

interface CancelRequestOptions extends OpenRunOptions, Omit<Cancellation, 'source'> {
  /** Default: `operator`. */
  readonly canceller?: Canceller;
  /** Any other task with the same id is left alone. */
  readonly submittedAt?: number | undefined;
}

interface FinishedRunOptions extends GuardedOptions {
  /** A run that finished later counts as unfinished, because it is not the one that a bulk change has selected. */
  readonly finishedUntil?: number | undefined;
}

/** `fresh` discards the task's journal and signals. `cuts` and `flags` require `retried`. */
interface StoreRetryOptions extends FinishedRunOptions, RetryWrite {
  /** The number of the run to retry. Any other run counts as unfinished. */
  readonly run?: number | undefined;
  readonly retried?: Retried | undefined;
  /** What the primary has to do before the new run. It requires `run`, as do `pages`. */
  readonly request?: PrepareRequest | undefined;
  /** The retry fails if another task holds one of their keys. */
  readonly keyedChildren?: readonly KeyedChild[] | undefined;
  /** Whether the retry is for the task's parent, whose replay waits for it. */
  readonly isResumed?: true | undefined;
  /** Replaces the task's payload or command. */
  readonly work?: Work | undefined;
}

interface RemoveOptions extends FinishedRunOptions {
  /** Keeps the tasks for which it is false. */
  readonly isSelected?: (run: TaskRun) => boolean;
}

/** Changes submitted tasks. Every write is conditional on the run that it was planned for; see `RunGuard`. */
export class TaskChangesStore {
  readonly #target: WriteTarget;

  constructor(
    client: Coordination,
    layout: Layout,
    write: WriteItems = (batch, options) => writeMulti(client, batch, options),
  ) {
    this.#target = { client, layout, write };
  }

  /**
   * Requests the cancellation of unfinished tasks. A waiting task finishes at once, a running one when its handler
   * stops.
   */
  async cancel(taskIds: readonly TaskId[], cancel: CancelRequestOptions = {}): Promise<ChangedTasks> {
    const { by, reason, force, cascade, canceller = 'operator', queuedUntil, submittedAt, ...options } = cancel;
    const { client, layout } = this.#target;
    const details = buildCancellation(canceller, {
      ...(by !== undefined && { by }),
      ...(reason !== undefined && { reason }),
      ...(force && { force }),
    });
    const plan: RunChange['plan'] = async (runs) => {
      const paths = runs.map(({ taskId }) => layout.cancel(taskId));
      const [existing, requests] = await Promise.all([
        this.#findExisting(runs, ['status'], options),
        readAll(client, paths, options),
      ]);
      return runs.flatMap((run, at): RunWrite[] => {
        const { taskId } = run;
        // A request with a lost reply counts as accepted, so its cascade has to be stored even if the task has finished.
        const isOwed = cascade === true && options.guard?.inDoubt.has(taskId) === true;
        if ((existing.has(layout.status(taskId)) && !isOwed) || isQueuedAfter(run, queuedUntil)) return [];
        // A workflow cancels its own steps as part of the clean-up that `force` skips.
        const isCascading = cascade || (force && run.spec !== undefined && isWorkflow(run.spec));
        const request = isCascading ? { ...details, cascade: true as const } : details;
        return [
          { run, parts: [toRunCheck(layout, run), ...planCancelRequest(layout.cancel(taskId), request, requests[at])] },
        ];
      });
    };
    const bound = submittedAt === undefined ? plan : bindPlan(plan, { client, layout, submittedAt }, options);
    const changed = await this.#change(taskIds, { reads: 'outlines', plan: bound, isDone: isRunOver }, options);
    // The plan skips finished tasks, but a request with a lost reply may be what finished them.
    return [...new Set([...changed, ...(options.guard?.inDoubt.keys() ?? [])])];
  }

  /**
   * Starts a new run of a finished task.
   *
   * @throws TaskStoreError `task_unknown`, `task_not_finished`, `task_not_resumable`, `key_taken`, `task_superseded`, `retry_in_doubt`
   */
  async retry(taskId: TaskId, retry: StoreRetryOptions = {}): Promise<void> {
    const { retried, fresh, askedBefore, cuts, flags, keyedChildren = [], request, pages, work, ...options } = retry;
    const target = this.#target;
    const plan: RunChange['plan'] = async ([run]) => {
      if (run === undefined) return [];
      if (fresh !== true) await requireResumable(target, taskId, options);
      const next = await this.#planNextRun(run, retry, options);
      const parts = [...(await this.#planChildKeyChecks(keyedChildren, options)), ...next];
      await notifyJoiners(target, [run], options);
      // The check comes last, because the first operation that is denied names the missing role.
      if (fresh !== true) return [{ run, parts: [...parts, ...(await planResumableCheck(target, taskId, options))] }];
      return [{ run, parts: [...(await this.#planFreshStart(run, options)), ...parts] }];
    };
    const isDone: RunChange['isDone'] = (before, now) => {
      // Retention deletes a task whether or not it was retried first.
      if (now === undefined) throw new TaskStoreError({ code: 'retry_in_doubt', taskId });
      return !isSameRun(before, now) && !isRetriedByRival(before, now, options.guard);
    };
    const changed = await this.#change([taskId], { plan, isDone }, options);
    if (changed.length === 0) throw new TaskStoreError({ code: 'task_unknown', taskId });
  }

  /**
   * Plans the retry of a child for its unfinished parent, which keeps deletions away from the child's own family.
   *
   * @throws TaskStoreError like `retry`
   */
  async planResume(
    run: TaskRun,
    resume: Pick<StoreRetryOptions, 'retried' | 'request' | 'work' | 'cuts' | 'flags' | 'pages'>,
  ): Promise<readonly TransactionPart[]> {
    await requireResumable(this.#target, run.taskId);
    return this.#planNextRun(run, resume, { isResumed: true });
  }

  #planChildKeyChecks(
    children: readonly KeyedChild[],
    { guard: _, finishedUntil: __, ...options }: FinishedRunOptions,
  ): Promise<readonly TransactionPart[]> {
    const checkRetry = ({ taskId, run }: KeyedChild) => this.checkRetry(taskId, { ...options, run, isResumed: true });
    return planChildKeyChecks({ ...this.#target, checkRetry }, children, options);
  }

  async #planFreshStart(run: TaskRun, options: StoreRetryOptions): Promise<readonly TransactionPart[]> {
    const journals = await planJournalDeletes(this.#target, [run], options);
    return keepJoiners(journals.get(run.taskId) ?? [], this.#target.layout.signalsOf(run.taskId));
  }

  async #planNextRun(
    run: TaskRun,
    { retried, fresh, askedBefore = [], cuts, flags, request, pages = [], work }: StoreRetryOptions,
    options: StoreRetryOptions,
  ): Promise<readonly TransactionPart[]> {
    const { taskId, spec } = run;
    const { data, stat } = run.znode;
    const [earlier, last] = [decodeRetried(data), runNumber(stat.version, spec)];
    const freshRun = fresh === true ? last + 1 : earlier?.freshRun;
    const finished = retried && (await this.#readFinishedZxid(taskId, options));
    const asked = [...new Set([...(earlier?.askedBefore ?? []), ...askedBefore])].slice(-ASKED_SIGNALS_MAX);
    const record = retried && {
      ...retried,
      ...finished,
      ...(freshRun !== undefined && { freshRun }),
      ...(asked.length > 0 && { askedBefore: asked }),
      ...(fresh !== true && { childRun: earlier?.childRun ?? last }),
      ...(cuts && { cuts }),
      ...(flags && { flags }),
    };
    // A repair must not run on the release whose work it replaces.
    const isUnpinned = fresh === true || (flags?.fromRelease !== undefined && spec?.pinnedTo === flags.fromRelease);
    const kept = isUnpinned ? withoutPin(data) : data;
    const znode = { ...run.znode, data: work === undefined ? kept : withWork(taskId, kept, work) };
    const { parts } = await this.#planRetry({ ...run, znode }, { retried: record, stop: request?.stop }, options);
    const [write, ...others] = parts;
    // The primary must see the request before the deletion of the status lets it assign the task.
    return [
      write as TransactionPart,
      ...(await this.#planRequest(taskId, request, options)),
      ...pages.map(toPagePart),
      ...others,
    ];
  }

  /** Replaces the request about an earlier run, if the primary has not deleted it yet. */
  async #planRequest(
    taskId: TaskId,
    request: PrepareRequest | undefined,
    options: RequestOptions,
  ): Promise<readonly TransactionPart[]> {
    if (request === undefined) return [];
    const { client, layout } = this.#target;
    const path = layout.request(taskId);
    await addBucket(client, layout.requests, taskId);
    const [exists] = await existAll(client, [path], options);
    const create = { op: 'create', path, data: encodeFamilyRequest(request) } as const;
    return exists ? [{ op: 'delete', path }, create] : [create];
  }

  /** Throws what `retry` would throw for the task's state or its deduplication key, and writes nothing. */
  async checkRetry(taskId: TaskId, { retried, ...options }: StoreRetryOptions): Promise<void> {
    const plan: RunChange['plan'] = async ([run]) => {
      if (run === undefined) throw new TaskStoreError({ code: 'task_unknown', taskId });
      await this.#planRetry(run, { retried }, options);
      return [];
    };
    await this.#change([taskId], { plan, isDone: isRunOver }, options);
  }

  async #readFinishedZxid(taskId: TaskId, options: RequestOptions): Promise<Pick<Retried, 'finishedZxid'>> {
    const { client, layout } = this.#target;
    const [isRestored] = await existAll(client, [layout.restored], options);
    const status = isRestored ? await client.exists(layout.status(taskId), options) : undefined;
    return status ? { finishedZxid: status.czxid } : {};
  }

  async #readEarlierOutcomes({ taskId, spec }: TaskRun, options: RequestOptions): Promise<EarlierOutcomes> {
    if (spec === undefined || !isWorkflow(spec)) return {};
    const [end] = await readStatusOutlines(this.#target, [taskId], options);
    return { hadOpenUndo: findValue(end)?.error?.undoFailed };
  }

  async #planRetry(
    run: TaskRun,
    { retried, ...notes }: { readonly retried: Retried | undefined; readonly stop?: Stop | undefined },
    options: StoreRetryOptions,
  ): Promise<RunWrite> {
    const { taskId, znode, spec } = run;
    const { client, layout } = this.#target;
    const existing = await this.#findExisting([run], ['status', 'task', 'notice', ...LEFTOVERS], options);
    if (!existing.has(layout.task(taskId))) throw new TaskStoreError({ code: 'task_unknown', taskId });
    const isOtherRun = options.run !== undefined && options.run !== runNumber(znode.stat.version, spec);
    if (isOtherRun || !existing.has(layout.status(taskId)) || (await this.#dropLater([run], options)).length === 0)
      throw new TaskStoreError({ code: 'task_not_finished', taskId });
    if (!options.isResumed) await requireUnneededOutcome(this.#target, run, options);
    const claim = spec === undefined ? [] : await reclaimParts(client, { layout, taskId, spec }, options);
    // The new run needs a notification marker too. The last run's marker serves, unless the primary removes it first.
    const marks = spec === undefined ? [] : noticeMark(layout, { taskId, spec });
    const notices = await planOwedNotices(this.#target, [run], options);
    const earlier = retried && (await this.#readEarlierOutcomes(run, options));
    const data = withRetried(znode.data, retried, { callId: options.guard?.callId, ...notes, ...earlier });
    const parts: TransactionPart[] = [
      { op: 'setData', path: layout.task(taskId), data, version: znode.stat.version },
      ...claim,
      ...(notices.get(taskId) ?? []),
      ...marks.map((mark) => (existing.has(mark.path) ? { op: 'check' as const, path: mark.path } : mark)),
      ...this.#deleteEnd(taskId, existing),
    ];
    return { run, parts };
  }

  /**
   * Moves tasks that were never attempted to another queue. A task that is assigned meanwhile keeps the ids of its
   * children, because a move does not count as a run.
   */
  move(
    taskIds: readonly TaskId[],
    queue: string,
    { queuedUntil, ...options }: OpenRunOptions = {},
  ): Promise<ChangedTasks> {
    const plan: RunChange['plan'] = async (runs) => {
      const existing = await this.#findExisting(runs, ['retry', 'status'], options);
      const { retry, status } = this.#target.layout;
      return runs
        .filter(({ taskId, spec }) => spec && !existing.has(retry(taskId)) && !existing.has(status(taskId)))
        .filter((run) => !isQueuedAfter(run, queuedUntil))
        .map((run) => ({ run, parts: [this.#rewriteSpec(run, { queue })] }));
    };
    const isDone: RunChange['isDone'] = (before, now) =>
      isRunOver(before, now) || now?.spec?.queue === queue || now?.spec?.queue !== before.spec?.queue;
    return this.#change(taskIds, { plan, isDone }, options);
  }

  /** Moves pinned tasks, finished or not, to another release, or unpins them. A running attempt is not affected. */
  repin(
    taskIds: readonly TaskId[],
    release: string | undefined,
    { queuedUntil, ...options }: OpenRunOptions = {},
  ): Promise<ChangedTasks> {
    const plan: RunChange['plan'] = async (runs) =>
      runs.flatMap((run): RunWrite[] => {
        const { taskId, znode, spec } = run;
        if (spec?.pinnedTo === undefined || spec.pinnedTo === release || isQueuedAfter(run, queuedUntil)) return [];
        return [{ run, parts: [planPin({ path: this.#target.layout.task(taskId), znode, spec }, release)] }];
      });
    // The primary may have pinned an unpinned task again, even to the same release.
    const isDone: RunChange['isDone'] = (before, now) =>
      now?.spec?.pinWrite?.version !== before.spec?.pinWrite?.version;
    return this.#change(taskIds, { plan, isDone }, options);
  }

  /**
   * Ends the delay or retry backoff of tasks. The spec is always written, because that makes the primary reread the
   * task.
   */
  start(taskIds: readonly TaskId[], options?: GuardedOptions): Promise<ChangedTasks> {
    const plan: RunChange['plan'] = async (runs) => {
      const paths = runs.map(({ taskId }) => this.#target.layout.retry(taskId));
      const retries = await readAll(this.#target.client, paths, options);
      return runs.flatMap((run, at): RunWrite[] => {
        if (run.spec === undefined) return [];
        const parts: TransactionPart[] = [];
        const retry = toZnode(retries[at]);
        if (retry !== undefined && findRecord('retry', retry) !== undefined) {
          const path = paths[at] as string;
          parts.push({ op: 'setData', path, data: dueRetry(retry.data), version: retry.stat.version });
        }
        return [{ run, parts: [...parts, this.#rewriteSpec(run, { notBefore: 0 })] }];
      });
    };
    const isDone: RunChange['isDone'] = (before, now) =>
      isRunOver(before, now) || now?.znode.stat.version !== before.znode.stat.version;
    return this.#change(taskIds, { plan, isDone }, options);
  }

  /** Returns those of the tasks that `remove` would keep, because they are unfinished or an unfinished task needs them. */
  async findNeeded(taskIds: readonly TaskId[], options: GuardedOptions): Promise<readonly TaskId[]> {
    const needed: TaskId[] = [];
    const plan: RunChange['plan'] = async (runs) => {
      const existing = await this.#findExisting(runs, ['status'], options);
      const removable = new Set(await this.#findRemovable(runs, existing, options));
      for (const run of runs) if (!removable.has(run)) needed.push(run.taskId);
      return [];
    };
    await this.#change(taskIds, { reads: 'outlines', plan, isDone: isRunOver }, options);
    return needed;
  }

  /** Deletes finished tasks with all their records, except those that an unfinished task needs. */
  async remove(
    taskIds: readonly TaskId[],
    { isSelected = () => true, ...options }: RemoveOptions = {},
  ): Promise<ChangedTasks> {
    const isDone: RunChange['isDone'] = (before, now) => now?.znode.stat.czxid !== before.znode.stat.czxid;
    const removed = new Set<TaskId>();
    // One generation at a time: a parent could otherwise be retried after it has lost some of its children.
    for (let left = taskIds; left.length > 0;) {
      const later: TaskId[] = [];
      const plan: RunChange['plan'] = async (runs) => {
        const { eldest, descendants } = splitGenerations(runs.filter(isSelected));
        for (const { taskId } of descendants) later.push(taskId);
        await markOnceParents(this.#target, descendants, options);
        return this.#planRemove(eldest, options);
      };
      for (const taskId of await this.#change(left, { reads: 'outlines', plan, isDone }, options)) removed.add(taskId);
      left = later;
    }
    return taskIds.filter((taskId) => removed.has(taskId));
  }

  async #planRemove(runs: readonly TaskRun[], options: FinishedRunOptions): Promise<readonly RunWrite[]> {
    const target = this.#target;
    const { client, layout, write } = target;
    const existing = await this.#findExisting(runs, ['status', ...LEFTOVERS], options);
    const finished = await this.#findRemovable(runs, existing, options);
    await markOnceParents(target, finished, options);
    const marks = await planIncompleteMarks(target, finished, options);
    const specs = finished.map(({ spec }) => spec);
    await write(await planUndoneMarkers(client, { layout, specs }, options), options);
    const journals = await planJournalDeletes(target, finished, options);
    await notifyJoiners(target, finished, options);
    const notices = await planOwedNotices(target, finished, options);
    return finished.map((run) => {
      const { taskId, znode } = run;
      const related = [notices, marks, journals].flatMap((parts) => parts.get(taskId) ?? []);
      const task = { op: 'delete', path: layout.task(taskId), version: znode.stat.version } as const;
      return { run, parts: [...related, task, ...this.#deleteEnd(taskId, existing)] };
    });
  }

  async #findRemovable(
    runs: readonly TaskRun[],
    existing: ReadonlySet<string>,
    options: FinishedRunOptions,
  ): Promise<readonly TaskRun[]> {
    const { layout } = this.#target;
    const ended = (await this.#dropLater(runs, options)).filter(({ taskId }) => existing.has(layout.status(taskId)));
    return dropNeeded(this.#target, ended, options);
  }

  async #dropLater(
    runs: readonly TaskRun[],
    { finishedUntil, ...options }: FinishedRunOptions,
  ): Promise<readonly TaskRun[]> {
    if (finishedUntil === undefined) return runs;
    const taskIds = runs.map(({ taskId }) => taskId);
    const statuses = await readStatusOutlines(this.#target, taskIds, options);
    return runs.filter((_, at) => {
      const status = statuses[at];
      return status?.kind === 'found' ? status.value.finishedAt <= finishedUntil : status?.kind === 'unreadable';
    });
  }

  #change(taskIds: readonly TaskId[], change: RunChange, options: GuardedOptions | undefined): Promise<ChangedTasks> {
    return changeRuns(this.#target, { taskIds, change }, options);
  }

  #rewriteSpec({ taskId, znode }: TaskRun, change: SpecChange): TransactionPart {
    const { version } = znode.stat;
    return { op: 'setData', path: this.#target.layout.task(taskId), data: changedSpec(znode.data, change), version };
  }

  /** Deletes the status last, because watchers treat a task without one as waiting. */
  #deleteEnd(taskId: TaskId, existing: ReadonlySet<string>): readonly TransactionPart[] {
    const paths = [...LEFTOVERS, 'status' as const].map((kind) => this.#target.layout[kind](taskId));
    return paths.filter((path) => existing.has(path)).map((path) => ({ op: 'delete', path }));
  }

  /** Returns the paths of the tasks' records that exist. */
  #findExisting(runs: readonly TaskRun[], kinds: readonly RecordKind[], options?: RequestOptions) {
    const { client, layout } = this.#target;
    const items = runs.flatMap(({ taskId }) => kinds.map((kind) => layout[kind](taskId)));
    return selectExisting(client, { items, toPath: (path) => path }, options);
  }
}

/** Records that may outlive their run until the primary removes them. */
const LEFTOVERS = ['retry', 'cancel', 'checkpoint'] as const;
type RecordKind = (typeof LEFTOVERS)[number] | 'task' | 'status' | 'notice';

function isRunOver(before: TaskRun, now: TaskRun | undefined): boolean {
  return now === undefined || !isSameRun(before, now);
}

/** Whether another call has begun the run after `before`. Only the latest retry is recorded, so a later run does not tell. */
function isRetriedByRival(before: TaskRun, now: TaskRun, guard: GuardedOptions['guard']): boolean {
  const toRun = ({ znode, spec }: TaskRun) => runNumber(znode.stat.version, spec);
  const callId = decodeRetryCall(now.znode.data);
  return toRun(now) === toRun(before) + 1 && callId !== undefined && callId !== guard?.callId;
}
