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
import { type ChildLink, hasStandingWork, type Layout, mayHaveHadEffect, RecordError, type TaskId } from '@reeve/tasks';
import type { OpenUndo } from '@reeve/workflows';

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
  /** False if that task, or one above it, has succeeded, or if only a deletion leaves the work in doubt. */
  readonly isDue: boolean;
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
  if (root.kind === 'plain' || (hasSucceeded && root.kind === 'durable' && succeeded !== 'all')) return [];
  const { findOpenUndos } = await import('@reeve/workflows');
  const found: (readonly FoundUndo[])[] = [];
  // Deleting and resubmitting ids can form a cycle.
  const seen = new Set([root.taskId]);
  for (let members: readonly Member[] = [{ task: root, line: [], isDue: !hasSucceeded }]; members.length > 0; ) {
    const [below, first] = [[] as Member[][], found.length];
    await eachLimited(members.entries(), TASKS_IN_FLIGHT, async ([at, { task, line, ...above }]) => {
      const records = await readRecords(target, task, request);
      const { own, unproven, inside } = findOpenUndos(records);
      const inherited = { isDue: above.isDue, ...(above.mayRunAgain && { mayRunAgain: true }) };
      // A deletion concerns only retries. It must not change the branch that a replay takes.
      const doubts = succeeded === undefined ? [] : unproven.map((undo) => ({ ...undo, ...inherited, isDue: false }));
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

/**
 * Whether resuming a task may repeat work at any depth. It does not only if the records show that each task and durable step in
 * it has succeeded or has only thrown.
 */
export async function wasInterrupted(target: Target, root: FamilyTask, request: RequestOptions): Promise<boolean> {
  // Deleting and resubmitting ids can form a cycle.
  const members = new Map([[root.taskId, root]]);
  for (const task of members.values()) {
    if (task.status?.outcome === 'succeeded') continue;
    if (task.kind === 'plain') {
      if (mayHaveHadEffect(task)) return true;
      continue;
    }
    const entries = task.kind === 'durable' ? await readEntries(target, task.taskId, request) : [];
    if (hasStandingWork(entries.filter(({ state, undoes }) => state !== 'succeeded' || undoes !== undefined)))
      return true;
    const stored = await readStoredRecord(target, task, request);
    const { record, children } = toFamily(task, stored?.entries ?? [], undefined);
    const own = [...new Set(children)].filter((taskId) => record.listLinksTo(taskId).some(({ joined }) => !joined));
    const found = await readFamilyOutlines(target, own, request);
    if (found.length < own.length) return true;
    for (const child of found) members.set(child.taskId, child);
  }
  return false;
}

/** A child that is still running undoes its own steps, unless the forced cancellation of its parent is about to reach it. */
function hasEnded({ status, spec }: FamilyTask, parent: FamilyTask): boolean {
  const isForced = parent.status === undefined || parent.status.cancellation?.force === true;
  return status !== undefined || (isForced && (spec.attached === true || spec.cleanUp === true));
}

function hasOutlived({ finishedZxid = Number.POSITIVE_INFINITY }: FamilyTask, parent: FamilyTask): boolean {
  return parent.status?.outcome === 'failed' && finishedZxid > (parent.finishedZxid ?? 0);
}

/** Nothing is inferred: a process of version 1.2, which writes no record, knows no undo either. */
async function readRecords(target: Target, task: FamilyTask, request: RequestOptions) {
  const { listUndoPairs, readKeyStep, readStoredRun } = await import('@reeve/workflows');
  const { taskId, kind, status, finishedZxid } = task;
  const [stored, whole, journal] = await Promise.all([
    readStoredRecord(target, task, request),
    // An outline lacks the definition of a large workflow.
    kind === 'workflow' ? readFamilyTask(target, taskId, request) : undefined,
    kind === 'durable' ? readEntries(target, taskId, request) : [],
  ]);
  const { record, children } = toFamily(task, stored?.entries ?? [], undefined);
  const tasks = await readFamilyOutlines(target, children, request);
  const workflow = whole && readStoredRun(whole.spec.work)?.workflow;
  const undoable = new Set(workflow ? listUndoPairs(workflow).map(({ undoneName }) => undoneName) : []);
  const interrupted = new Set<TaskId>();
  const nested = tasks.filter(
    (one) => one.kind !== 'plain' && record.listLinksTo(one.taskId).some(({ key }) => undoable.has(readKeyStep(key))),
  );
  for (const one of nested) if (await wasInterrupted(target, one, request)) interrupted.add(one.taskId);
  return {
    status,
    finishedZxid,
    workflow,
    interrupted,
    entries: journal,
    record,
    tasks: new Map(tasks.map((one) => [one.taskId, one])),
  };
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
