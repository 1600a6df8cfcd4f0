import type { Coordination, ReadResult, RequestOptions, TransactionPart } from '@reeve/client';
import { classifyWork, decodeStatus, isSettledChild, isWorkflow, type Layout, type TaskId } from '@reeve/tasks';
import { addPlainFolders } from './initialise.ts';
import { JoinStore } from './join-store.ts';
import { toMarkerFolders } from './markers.ts';
import { OnceStore } from './once-store.ts';
import { readOutlines } from './read-pages.ts';
import { existAll, readAll, toRecordResult, toSpecResult } from './read-records.ts';
import { findActiveReaders, findOuter, isReplayed } from './readers.ts';
import type { TaskRun } from './run-guard.ts';
import { TaskStoreError } from './task-store-error.ts';

interface Target {
  readonly client: Coordination;
  readonly layout: Layout;
}

/** @throws TaskStoreError `task_not_resumable` if a child that the task needs to resume was deleted */
export async function requireResumable(
  { client, layout }: Target,
  taskId: TaskId,
  options?: RequestOptions,
): Promise<void> {
  const [isIncomplete, isFinished] = await existAll(
    client,
    [layout.incomplete(taskId), layout.status(taskId)],
    options,
  );
  if (isIncomplete && isFinished) throw new TaskStoreError({ code: 'task_not_resumable', taskId });
}

/** Returns operations that fail if the task is marked as incomplete. ZooKeeper can check an absence only by creating. */
export async function planResumableCheck(
  { client, layout }: Target,
  { taskId, spec }: TaskRun,
  options?: RequestOptions,
): Promise<readonly TransactionPart[]> {
  const folders = toMarkerFolders(layout, taskId);
  const [hasJournal, ...exists] = await existAll(client, [layout.stepsOf(taskId), ...folders], options);
  if (!hasJournal && !(spec && isWorkflow(spec))) return [];
  const path = folders.find((_, at) => !exists[at]) ?? layout.incomplete(taskId);
  return [
    { op: 'create', path, data: null },
    { op: 'delete', path },
  ];
}

/**
 * A durable task records the failures of its children, but reads their results again. A workflow also reads the failures
 * of its own steps again.
 *
 * @throws TaskStoreError `task_not_finished` if an unfinished parent or joiner replays the outcome of the task
 */
export async function requireUnneededOutcome(target: Target, run: TaskRun, options?: RequestOptions): Promise<void> {
  const { taskId, znode } = run;
  const { readers, parent, hasSucceeded } = await readReaders(target, run, options);
  for (const [reader, { spec, journal, unfinished }] of await findActiveReaders(target, readers, options)) {
    const work = classifyWork(spec.work);
    const isNeeded =
      work.kind === 'workflow'
        ? work.fanOut === undefined && (hasSucceeded || reader === parent)
        : hasSucceeded && isJournalOf(journal, reader === parent ? znode.stat.czxid : Infinity);
    if (isNeeded) throw new TaskStoreError({ code: 'task_not_finished', taskId, parent: unfinished });
  }
}

/** Call it before the retry of a task. If a succeeded step then fails, its workflow's retry reruns the later steps. */
export async function markReopenedReaders(target: Target, run: TaskRun, options?: RequestOptions): Promise<void> {
  const { readers, hasSucceeded } = await readReaders(target, run, options);
  for (const reader of hasSucceeded ? readers : [])
    await new OnceStore(target.client, target.layout).markReopened(reader, options);
}

async function readReaders(
  { client, layout }: Target,
  { taskId, spec }: TaskRun,
  options: RequestOptions | undefined,
): Promise<{
  readonly readers: readonly TaskId[];
  readonly parent?: TaskId | undefined;
  readonly hasSucceeded: boolean;
}> {
  const parent = spec && isReplayed(taskId, spec) ? spec.parent : undefined;
  const joiners = spec?.unique && (await new JoinStore(client, layout).listJoiners([taskId])).get(taskId);
  const readers = [...(parent === undefined ? [] : [parent]), ...(joiners ?? [])];
  if (readers.length === 0) return { readers, hasSucceeded: false };
  const [end] = await readAll(client, [layout.status(taskId)], options);
  const status = toRecordResult('status', end, decodeStatus);
  return { readers, parent, hasSucceeded: status.kind === 'found' && status.value.outcome === 'succeeded' };
}

/** An older child belongs to a journal that a fresh retry has discarded. */
function isJournalOf(journal: ReadResult | undefined, childZxid: number): boolean {
  return journal !== undefined && 'stat' in journal && journal.stat.czxid < childZxid;
}

/**
 * Leaves out the finished tasks whose deletion would harm an unfinished task: one that has joined them, or a parent that
 * would submit them again although they are recorded effects or at-most-once.
 */
export async function dropNeeded(
  { client, layout }: Target,
  runs: readonly TaskRun[],
  options?: RequestOptions,
): Promise<readonly TaskRun[]> {
  const unique = runs.filter(({ spec }) => spec?.unique !== undefined).map(({ taskId }) => taskId);
  const joiners = await new JoinStore(client, layout).listJoiners(unique);
  const findParent = ({ taskId, spec }: TaskRun) => (spec && isReplayed(taskId, spec) ? spec.parent : undefined);
  const readers = [...runs.flatMap((run) => findParent(run) ?? []), ...[...joiners.values()].flat()];
  const active = await findActiveReaders({ client, layout }, readers, options);
  return runs.filter((run) => {
    const parentId = findParent(run);
    const parent = parentId && active.get(parentId);
    if (parent && (parent.journal?.ok || isWorkflow(parent.spec) || run.spec?.repeat === 'once')) return false;
    return !joiners.get(run.taskId)?.some((joiner) => active.has(joiner));
  });
}

/** Separates the tasks whose parent is among them from the others. */
export function splitGenerations(runs: readonly TaskRun[]): Record<'eldest' | 'descendants', readonly TaskRun[]> {
  const zxids = new Map<TaskId | undefined, number>(runs.map(({ taskId, znode }) => [taskId, znode.stat.czxid]));
  const hasParent = ({ taskId, spec, znode }: TaskRun) =>
    spec !== undefined && isReplayed(taskId, spec) && (zxids.get(spec.parent) ?? Infinity) < znode.stat.czxid;
  return { eldest: runs.filter((run) => !hasParent(run)), descendants: runs.filter(hasParent) };
}

/** Records at-most-once tasks with their ancestors. Call it before they or their parents are deleted. */
export async function markOnceAncestors(
  { client, layout }: Target,
  runs: readonly TaskRun[],
  options?: RequestOptions,
): Promise<void> {
  const parents = runs.flatMap(({ spec }) => (spec?.repeat === 'once' ? (spec.parent ?? []) : []));
  for (const parent of new Set(parents)) await new OnceStore(client, layout).markAncestors(parent, 'deletion', options);
}

/**
 * Plans the marks of the durable tasks and workflows whose retry would repeat or revive one of these finished tasks.
 * Returns the operations to add to each deletion. Write them in order: the first creates a mark, and the others check it.
 */
export async function planIncompleteMarks(
  target: Target,
  deleted: readonly TaskRun[],
  options?: RequestOptions,
): Promise<ReadonlyMap<TaskId, readonly TransactionPart[]>> {
  const { client, layout } = target;
  const children = deleted.flatMap(({ taskId, spec, znode }) =>
    spec?.parent === undefined || !isReplayed(taskId, spec)
      ? []
      : [{ taskId, spec, parent: spec.parent, czxid: znode.stat.czxid }],
  );
  const records = await readOutlines(
    client,
    children.flatMap(({ taskId }) => [layout.status(taskId), layout.stepsOf(taskId)]),
    options,
  );
  const marks = new IncompleteMarks(target, options);
  const parts = new Map<TaskId, readonly TransactionPart[]>();
  for (const [at, { taskId, spec, parent, czxid }] of children.entries()) {
    const status = toRecordResult('status', records[2 * at], decodeStatus);
    const hasRecords = records[2 * at + 1]?.ok === true || isWorkflow(spec);
    if (!hasRecords && status.kind === 'found' && !isSettledChild(status.value)) continue;
    const own = await marks.plan(parent, czxid);
    if (own.length > 0) parts.set(taskId, own);
  }
  return parts;
}

/** The marks of one round of deletions. */
class IncompleteMarks {
  readonly #target: Target;
  readonly #options: RequestOptions | undefined;
  readonly #records = new Map<TaskId, readonly ReadResult[]>();
  readonly #planned = new Set<TaskId>();

  constructor(target: Target, options: RequestOptions | undefined) {
    this.#target = target;
    this.#options = options;
  }

  /** Returns nothing if a retry of the task does not use the child. */
  async plan(taskId: TaskId, childZxid: number): Promise<readonly TransactionPart[]> {
    const { client, layout } = this.#target;
    const path = layout.incomplete(taskId);
    const [task, journal, end, mark] = await this.#read(taskId);
    const spec = toSpecResult(task);
    if (spec.kind !== 'found' || (!isJournalOf(journal, childZxid) && !isWorkflow(spec.value))) return [];
    const isNew = mark?.ok !== true && !this.#planned.has(taskId);
    this.#planned.add(taskId);
    if (isNew) await addPlainFolders(client, toMarkerFolders(layout, taskId));
    const part: TransactionPart = isNew ? { op: 'create', path, data: null } : { op: 'check', path };
    const status = toRecordResult('status', end, decodeStatus);
    const outer = findOuter(taskId, spec.value);
    const hasSucceeded = status.kind === 'found' && status.value.outcome === 'succeeded';
    // A parent that has been retried meanwhile needs its child.
    const own: readonly TransactionPart[] = [{ op: 'check', path: layout.status(taskId) }, part];
    return outer === undefined || hasSucceeded ? own : [...own, ...(await this.plan(outer, spec.czxid))];
  }

  async #read(taskId: TaskId): Promise<readonly ReadResult[]> {
    const { client, layout } = this.#target;
    const paths = [layout.task(taskId), layout.stepsOf(taskId), layout.status(taskId), layout.incomplete(taskId)];
    const records = this.#records.get(taskId) ?? (await readOutlines(client, paths, this.#options));
    this.#records.set(taskId, records);
    return records;
  }
}
