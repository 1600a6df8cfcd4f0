import { eachLimited } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import {
  type FamilyTask,
  readFamilyOutlines,
  readFamilyTask,
  readJournal,
  readStoredRecord,
  toFamily,
} from '@reeve/task-store';
import {
  type ChildLink,
  hasStandingWork,
  type Layout,
  listOwnTasks,
  mayHaveHadEffect,
  RecordError,
  type TaskId,
  toLeftoverEntries,
} from '@reeve/tasks';
import type { LeftWork, OpenUndo } from '@reeve/workflows';

/** A stored journal has up to 10 MiB. */
const TASKS_IN_FLIGHT = 8;

interface Target {
  readonly client: Coordination;
  readonly layout: Layout;
}

/** An open undo of a task or of one of its descendants. */
export interface FoundUndo extends OpenUndo {
  readonly taskId: TaskId;
  /** The links that lead from the root to that task. */
  readonly line: readonly ChildLink[];
  /** False if that task, or one above it, has succeeded, or if the undo is unproven. */
  readonly isDue: boolean;
  /** See `OpenUndos.unproven`. */
  readonly isUnproven?: boolean;
}

interface SearchOptions extends RequestOptions {
  /** Ignores the children that have outlived a failed parent, so that every replay above it gets the same answer. */
  readonly isAtEnd?: boolean | undefined;
  /** Also searches the tasks that have succeeded: all of them, or those that any retry starts over. */
  readonly succeeded?: 'all' | 'restarted';
}

interface Member extends Pick<FoundUndo, 'line' | 'isDue' | 'mayRunAgain'> {
  readonly task: FamilyTask;
}

/** Whether a finished task has not succeeded, and has left work in place whose undo has failed or never ran, at any depth. */
export async function hasOpenUndo(target: Target, taskId: TaskId, options: SearchOptions): Promise<boolean> {
  const { isAtEnd: _, ...request } = options;
  const [task] = await readFamilyOutlines(target, [taskId], request);
  if (task?.status === undefined || task.status.outcome === 'succeeded') return false;
  return task.status.error?.undoFailed === true || (await readOpenUndos(target, task, options)).length > 0;
}

/** Applies `findOpenUndos` to a finished task and its descendants. */
export async function readOpenUndos(
  target: Target,
  root: FamilyTask,
  { isAtEnd = false, succeeded, ...request }: SearchOptions,
): Promise<readonly FoundUndo[]> {
  const hasSucceeded = root.status?.outcome === 'succeeded';
  if (
    (root.kind === 'plain' && root.leftovers === undefined) ||
    (hasSucceeded && root.kind === 'durable' && succeeded !== 'all')
  )
    return [];
  const { findOpenUndos } = await import('@reeve/workflows');
  const found: (readonly FoundUndo[])[] = [];
  // Deleting and resubmitting ids can form a cycle.
  const seen = new Set([root.taskId]);
  for (let members: readonly Member[] = [{ task: root, line: [], isDue: !hasSucceeded }]; members.length > 0;) {
    const [below, first] = [[] as Member[][], found.length];
    await eachLimited(members.entries(), TASKS_IN_FLIGHT, async ([at, { task, line, ...above }]) => {
      const records = await readRecords(target, task, request);
      const { own, unproven, inside } = findOpenUndos(records);
      const inherited = { isDue: above.isDue, ...(above.mayRunAgain && { mayRunAgain: true, isKeptIfReached: false }) };
      // These concern only retries. A deletion must not change the branch that a replay takes.
      const doubts =
        succeeded === undefined
          ? []
          : unproven.map((undo) => ({ ...undo, ...inherited, isDue: false, isUnproven: true }));
      const undos = [...own.map((undo) => ({ ...undo, ...inherited })), ...doubts];
      found[first + at] = undos.map((undo) => ({ ...undo, taskId: task.taskId, line }));
      below[at] = inside.flatMap(({ link, ...inner }) => {
        const child = records.tasks.get(link.taskId) as FamilyTask;
        const isDue = above.isDue && inner.isDue && hasEnded(child, task);
        const mayRunAgain = above.mayRunAgain || inner.mayRunAgain;
        const isWanted = isDue || succeeded === 'all' || (succeeded === 'restarted' && mayRunAgain);
        // A retry that starts over would also repeat the work of a child that is running again.
        const isIncluded =
          isWanted && (succeeded === 'all' || hasEnded(child, task)) && !(isAtEnd && hasOutlived(child, task));
        return isIncluded ? [{ task: child, line: [...line, link], isDue, mayRunAgain }] : [];
      });
    });
    members = below.flat().filter(({ task }) => !seen.has(task.taskId) && seen.add(task.taskId));
  }
  return found.flat();
}

/** Searches a task at any depth for work that is not undone. Only an attempt or a try that has thrown leaves none. */
export async function findLeftWork(
  target: Target,
  root: FamilyTask,
  request: RequestOptions,
): Promise<LeftWork | undefined> {
  const { listSettledTasks } = await import('@reeve/workflows');
  let hasCompleted = false;
  // Deleting and resubmitting ids can form a cycle.
  const members = new Map([[root.taskId, root]]);
  for (const task of members.values()) {
    if (task.status?.outcome === 'succeeded') hasCompleted = true;
    else if (task.kind === 'plain') {
      if (mayHaveHadEffect(task)) return 'interrupted';
    } else {
      const records = await readOwnRecords(target, task, request);
      const { entries, record, tasks } = records;
      if (hasStandingWork(entries.filter(({ state, undoes }) => state !== 'succeeded' || undoes !== undefined)))
        return 'interrupted';
      hasCompleted ||= hasStandingWork(entries);
      const settled = listSettledTasks(records);
      for (const taskId of listOwnTasks(record.entries).filter((one) => !settled.has(one))) {
        const child = tasks.get(taskId);
        if (child === undefined) return 'interrupted';
        members.set(taskId, child);
      }
    }
  }
  return hasCompleted ? 'completed' : undefined;
}

/** A child that is still running undoes its own steps, unless the forced cancellation of its parent is about to reach it. */
function hasEnded({ status, spec }: FamilyTask, parent: FamilyTask): boolean {
  const isForced = parent.status === undefined || parent.status.cancellation?.force === true;
  return status !== undefined || (isForced && (spec.attached === true || spec.cleanUp === true));
}

function hasOutlived({ finishedZxid = Number.POSITIVE_INFINITY }: FamilyTask, parent: FamilyTask): boolean {
  return parent.status?.outcome === 'failed' && finishedZxid > (parent.finishedZxid ?? 0);
}

async function readRecords(target: Target, task: FamilyTask, request: RequestOptions) {
  const { listCoveredTasks } = await import('@reeve/workflows');
  const records = await readOwnRecords(target, task, request);
  const leftWork = new Map<TaskId, LeftWork>();
  for (const taskId of listCoveredTasks(records)) {
    const child = records.tasks.get(taskId) as FamilyTask;
    const left = child.status?.outcome === 'succeeded' ? undefined : await findLeftWork(target, child, request);
    if (left !== undefined) leftWork.set(taskId, left);
  }
  return { ...records, leftWork };
}

/** A task without a record has no children with an undo. */
async function readOwnRecords(target: Target, task: FamilyTask, request: RequestOptions) {
  const { readStoredRun } = await import('@reeve/workflows');
  const { taskId, kind, status, finishedZxid, leftovers } = task;
  const [stored, whole, entries] = await Promise.all([
    readStoredRecord(target, task, request),
    // An outline lacks the definition of a large workflow.
    kind === 'workflow' ? readFamilyTask(target, taskId, request) : undefined,
    kind === 'durable' ? readEntries(target, taskId, request) : toLeftoverEntries(leftovers ?? [], 0),
  ]);
  const { record, children } = toFamily(task, stored?.entries ?? [], undefined);
  const tasks = await readFamilyOutlines(target, children, request);
  const workflow = whole && readStoredRun(whole.spec.work)?.workflow;
  return { status, finishedZxid, workflow, entries, record, tasks: new Map(tasks.map((one) => [one.taskId, one])) };
}

/** The worker reports a journal that cannot be read. */
async function readEntries({ client, layout }: Target, taskId: TaskId, request: RequestOptions) {
  try {
    return (await readJournal(client, { layout, taskId }, request))?.entries ?? [];
  } catch (error) {
    if (error instanceof RecordError) return [];
    throw error;
  }
}
