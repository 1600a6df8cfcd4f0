/* Keeps retries and deletions from taking away an outcome that another task relies on. */

import type { RequestOptions, TransactionPart } from '@reeve/client';
import { findFanOutKind, findNeed, isSettledChild, type TaskId } from '@reeve/tasks';
import { addPlainFolders } from '../cluster/initialise.ts';
import { listJoiners } from '../keys/join-store.ts';
import { markOnceAncestors } from '../keys/once-store.ts';
import { existAll, selectExisting } from '../reads/read-records.ts';
import type { Target } from '../target.ts';
import { TaskStoreError } from '../task-store-error.ts';
import { toMarkerFolders } from '../tasks/markers.ts';
import type { TaskRun } from '../tasks/run-guard.ts';
import { hasOwnId } from './child-id.ts';
import { type FamilyTask, readFamilyOutlines } from './family-task.ts';
import { findReplayingParent, findUnfinished, isReusing, type ReaderLine, readLines } from './readers.ts';

/** @throws TaskStoreError `task_not_resumable` if a child that the task needs to resume was deleted */
export async function requireResumable(
  { client, layout }: Target,
  taskId: TaskId,
  options?: RequestOptions,
): Promise<void> {
  const paths = [layout.incomplete(taskId), layout.status(taskId)];
  const [isIncomplete, isFinished] = await existAll(client, paths, options);
  if (isIncomplete && isFinished) throw new TaskStoreError({ code: 'task_not_resumable', taskId });
}

/** Returns operations that fail if the task is marked as incomplete. ZooKeeper can check an absence only by creating. */
export async function planResumableCheck(
  target: Target,
  taskId: TaskId,
  options?: RequestOptions,
): Promise<readonly TransactionPart[]> {
  const { client, layout } = target;
  const folders = toMarkerFolders(layout, taskId);
  const [[task], exists] = await Promise.all([
    readFamilyOutlines(target, [taskId], options),
    existAll(client, folders, options),
  ]);
  if (task === undefined || task.kind === 'plain') return [];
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
  const { lines, hasSucceeded } = await readReaders(target, run, options);
  for (const line of lines) {
    const [[reader], unfinished] = [line, findUnfinished(line)];
    const isParent = reader.taskId === findReplayingParent(run);
    const isNeeded =
      reader.kind === 'workflow'
        ? findFanOutKind(reader.spec.work) === undefined && (hasSucceeded || isParent)
        : hasSucceeded && isReusing(reader, isParent ? znode.stat.czxid : Number.POSITIVE_INFINITY);
    if (isNeeded && unfinished !== undefined)
      throw new TaskStoreError({ code: 'task_not_finished', taskId, parent: unfinished.taskId });
  }
}

async function readReaders(
  target: Target,
  run: TaskRun,
  options: RequestOptions | undefined,
): Promise<{ readonly lines: readonly ReaderLine[]; readonly hasSucceeded: boolean }> {
  const { taskId, spec } = run;
  const joiners = spec?.unique && (await listJoiners(target, [taskId])).get(taskId);
  const readers = [findReplayingParent(run) ?? [], joiners ?? []].flat();
  if (readers.length === 0) return { lines: [], hasSucceeded: false };
  const [[task], lines] = await Promise.all([
    readFamilyOutlines(target, [taskId], options),
    readLines(target, readers, options),
  ]);
  return { lines: [...lines.values()], hasSucceeded: task?.status?.outcome === 'succeeded' };
}

/** Leaves out the finished tasks that the replay of an unfinished task needs. */
export async function dropNeeded(
  target: Target,
  runs: readonly TaskRun[],
  options?: RequestOptions,
): Promise<readonly TaskRun[]> {
  const unique = runs.filter(({ spec }) => spec?.unique !== undefined).map(({ taskId }) => taskId);
  const joiners = await listJoiners(target, unique);
  const readers = [...runs.flatMap((run) => findReplayingParent(run) ?? []), ...[...joiners.values()].flat()];
  const lines = await readLines(target, readers, options);
  const isReplayedBy = (reader: TaskId | undefined, task: Parameters<typeof findNeed>[1]) => {
    const line = reader && lines.get(reader);
    if (line === undefined) return false;
    return findNeed({ isFinished: !findUnfinished(line), isResumable: line[0].kind !== 'plain' }, task) === 'replay';
  };
  const findParent = (run: TaskRun) => {
    const parent = findReplayingParent(run);
    if (parent === undefined || hasOwnId(run.taskId, parent)) return parent;
    return run.znode.stat.ctime <= (lines.get(parent)?.[0].spec.restarted?.at ?? 0) ? undefined : parent;
  };
  return runs.filter(
    (run) =>
      !isReplayedBy(findParent(run), { isOnce: run.spec?.repeat === 'once' }) &&
      !joiners.get(run.taskId)?.some((joiner) => isReplayedBy(joiner, { isJoined: true })),
  );
}

/** Separates the tasks whose parent is among them from the others. */
export function splitGenerations(runs: readonly TaskRun[]): Record<'eldest' | 'descendants', readonly TaskRun[]> {
  const zxids = new Map<TaskId | undefined, number>(runs.map(({ taskId, znode }) => [taskId, znode.stat.czxid]));
  const hasParent = (run: TaskRun) => (zxids.get(findReplayingParent(run)) ?? Infinity) < run.znode.stat.czxid;
  return { eldest: runs.filter((run) => !hasParent(run)), descendants: runs.filter(hasParent) };
}

/** Records at-most-once tasks with their ancestors. Call it before they or their parents are deleted. */
export async function markOnceParents(target: Target, runs: readonly TaskRun[], options?: RequestOptions) {
  const parents = runs.flatMap(({ spec }) => (spec?.repeat === 'once' ? (spec.parent ?? []) : []));
  for (const parent of new Set(parents)) await markOnceAncestors(target, { parent, occasion: 'deletion' }, options);
}

/**
 * Plans to mark as incomplete the parents whose retry would run one of these deleted tasks again.
 * Returns the operations to add to each deletion. Write them in order: the first creates a mark, and the others check
 * it.
 */
export async function planIncompleteMarks(
  target: Target,
  deleted: readonly TaskRun[],
  options?: RequestOptions,
): Promise<ReadonlyMap<TaskId, readonly TransactionPart[]>> {
  const { client, layout } = target;
  const taskIds = deleted.flatMap((run) => (findReplayingParent(run) === undefined ? [] : run.taskId));
  // A failed plain child needs no mark: the parent's retry submits it again, and would have run it again anyway.
  const children = (await readFamilyOutlines(target, taskIds, options)).filter(
    ({ kind, status }) => kind !== 'plain' || status === undefined || isSettledChild(status),
  );
  const parents = children.flatMap(({ spec }) => spec.parent ?? []);
  const lines = await readLines(target, parents, options);
  const marks = [...lines.keys()].map(layout.incomplete);
  const marked = new Set(await selectExisting(client, { items: marks, toPath: (path) => path }, options));
  const parts = new Map<TaskId, readonly TransactionPart[]>();
  for (const { taskId, spec, znode } of children) {
    const line = lines.get(spec.parent as TaskId);
    if (line === undefined || !isKeptByRetry(line[0], znode.stat.czxid)) continue;
    const path = layout.incomplete(line[0].taskId);
    const mark: TransactionPart = marked.has(path) ? { op: 'check', path } : { op: 'create', path, data: null };
    if (!marked.has(path)) await addPlainFolders(client, toMarkerFolders(layout, line[0].taskId));
    marked.add(path);
    // Check that each ancestor is still finished. One that has been retried meanwhile needs the task, so the deletion
    // must fail.
    const finished = line.filter(({ kind, finishedZxid }) => kind !== 'plain' || finishedZxid !== undefined);
    parts.set(taskId, [...finished.map((one) => ({ op: 'check' as const, path: layout.status(one.taskId) })), mark]);
  }
  return parts;
}

/** Whether a manual retry of the parent would keep its child with this czxid. */
function isKeptByRetry(parent: FamilyTask, childZxid: number): boolean {
  if (parent.kind !== 'plain') return isReusing(parent, childZxid);
  const startedOverZxid = parent.retried?.freshRun === parent.run ? parent.znode.stat.mzxid : 0;
  return parent.status?.outcome !== 'succeeded' && Math.max(parent.znode.stat.czxid, startedOverZxid) < childZxid;
}
