import type { RequestOptions } from '@reeve/client';
import {
  FamilyStore,
  type FamilyTarget,
  type FamilyTask,
  findChildIds,
  readFamilyOutlines,
  readFamilyTask,
  readJournalZnodes,
} from '@reeve/task-store';
import { findRunEnd, isSettledChild, listUndoneSteps, RecordError, type TaskId, type TaskSpec } from '@reeve/tasks';
import {
  buildSettledCheck,
  findCleanUpSteps,
  isHandlerStep,
  listUndoableChildKeys,
  ORDER_PREFIX,
} from '@reeve/tasks/journal';
import type { ParentReaction } from '@reeve/workflows';

type Reactions = ReadonlyMap<TaskId, ParentReaction | undefined>;

interface Relatives {
  readonly parent: TaskId;
  readonly children: ReadonlyMap<TaskId, TaskSpec>;
}

/** Reads how a parent has reacted to some of its children. A plain handler records nothing, and so has no reactions. */
export async function readReactions(
  target: FamilyTarget,
  { parent: taskId, children }: Relatives,
  request: RequestOptions,
): Promise<Reactions> {
  const parent = await readFamilyTask(target, taskId, request);
  if (parent === undefined || parent.kind === 'plain') return new Map();
  if (parent.kind === 'durable') return readDurableReactions(target, { parent, children }, request);
  const { buildReactionFinder, readStoredRun } = await import('@reeve/workflows');
  const workflow = readStoredRun(parent.spec.work)?.workflow;
  if (workflow === undefined) return new Map();
  const { record } = await new FamilyStore(target).read(parent, request);
  const find = buildReactionFinder(workflow, { record, hasSucceeded: parent.status?.outcome === 'succeeded' });
  return new Map([...children].map(([child, { tags = {} }]) => [child, find(tags)]));
}

/** Returns a warning for the retry of a child alone, if its parent has reacted to its outcome. */
export async function findReactionWarning(
  target: FamilyTarget,
  { taskId, spec }: FamilyTask,
  request: RequestOptions,
): Promise<string | undefined> {
  const { parent } = spec;
  if (parent === undefined) return undefined;
  const reactions = await readReactions(target, { parent, children: new Map([[taskId, spec]]) }, request);
  if (reactions.get(taskId) === undefined) return undefined;
  return `The parent of task ${taskId} has continued without it, or has undone or cleaned up other work, and this retry does not change that. Check the parent with "reeve tasks get ${parent}".`;
}

/**
 * A journal does not say which work stands in for which child. Any step or child that follows a failure may do so, for every
 * child that existed when the handler received that failure.
 */
async function readDurableReactions(
  target: FamilyTarget,
  { parent, children }: Pick<Relatives, 'children'> & { readonly parent: FamilyTask },
  request: RequestOptions,
): Promise<Reactions> {
  const znodes = await readEntries(target, parent.taskId, request);
  const entries = znodes.map(({ entry }) => entry);
  const family = await new FamilyStore(target).read(parent, request);
  const tasks = await readFamilyOutlines(target, [...new Set([...family.children, ...children.keys()])], request);
  const lastWorkZxid = findLatest([
    ...znodes.flatMap(({ entry, mzxid }) => (isHandlerStep(entry) ? mzxid : [])),
    ...tasks.map(({ znode }) => znode.stat.czxid),
  ]);
  const failures = znodes.filter(({ entry }) => entry.state === 'failed' && entry.name.startsWith(ORDER_PREFIX));
  const answeredZxid = findLatest(failures.flatMap(({ mzxid }) => (mzxid < lastWorkZxid ? mzxid : [])));
  const hasSucceeded = parent.status?.outcome === 'succeeded';
  const hasUndone = !hasSucceeded && listUndoneSteps(entries).size > 0;
  const hasCleanedUp = !hasSucceeded && findCleanUpSteps(entries).length > 0;
  const end = findRunEnd(entries);
  const [isSettled, cleanUpKeys] = [buildSettledCheck(entries), new Set(end?.cleanUpChildren)];
  const undoable = findChildIds(family, listUndoableChildKeys(entries));
  const find = ({ taskId, spec, status, znode }: FamilyTask): ParentReaction | undefined => {
    if ((spec.attached !== true && !undoable.has(taskId)) || cleanUpKeys.has(spec.childKey ?? '')) return undefined;
    const hasFailed = status !== undefined && status.outcome !== 'succeeded';
    if (hasUndone || isSettled(taskId, status) || (hasFailed && isSettledChild(status))) return 'handled';
    if (hasCleanedUp) return 'cleanedUp';
    return hasFailed && znode.stat.czxid < answeredZxid ? 'handled' : undefined;
  };
  return new Map(tasks.flatMap((task) => (children.has(task.taskId) ? [[task.taskId, find(task)]] : [])));
}

/** One unreadable journal must not end a bulk retry. */
async function readEntries({ client, layout }: FamilyTarget, taskId: TaskId, request: RequestOptions) {
  try {
    return (await readJournalZnodes(client, { layout, taskId }, request))?.znodes ?? [];
  } catch (error) {
    if (error instanceof RecordError) return [];
    throw error;
  }
}

function findLatest(zxids: readonly number[]): number {
  return zxids.reduce((latest, zxid) => Math.max(latest, zxid), 0);
}
