/* Which children resume under their ids in the run that a retry has begun. */

import { applyCut, applyCuts, type Call, hasWorkOf, isFailure, readCalls } from '@reeve/run-log';
import { findCanceller, type TaskId } from '@reeve/tasks';
import type { TaskLog } from './family-log.ts';
import type { FamilyTask } from './family-task.ts';

/** Both lists are in the order of the submits. */
export interface DueChildren {
  readonly now: readonly FamilyTask[];
  /** They resume only if the handler submits them again, because they may get another payload, or not be needed. */
  readonly later: readonly FamilyTask[];
}

/** For a durable task that no worker has loaded since its retry: the children whose failure its cut journal lacks. */
export function listDueChildren({ stored: parent, journal }: TaskLog): DueChildren {
  const { entries = [], children, cuts = [] } = journal ?? {};
  const received = new Set(readCalls(entries, children).flatMap((call) => (isReceived(call) ? call.name : [])));
  const isDue = (call: Call) =>
    isFailure(call)
      ? !isReceived(call) && (call.settled !== true || call.after === undefined || received.has(call.name))
      : call.state === 'succeeded' && hasWorkOf(call, parent.retried?.flags?.fromRelease);
  const due = readCalls(
    cuts.reduce((all, cut) => applyCut(all, cut), entries),
    children,
  )
    .flatMap((call) => (call.task !== undefined && isDue(call) ? { ...(call.task as TaskLog).stored, call } : []))
    .filter((child) => child.spec.parent === parent.taskId && !isResumedFor(child, parent))
    .sort((a, b) => a.znode.stat.czxid - b.znode.stat.czxid || (a.spec.position ?? 0) - (b.spec.position ?? 0));
  const hasBegunUndo = applyCuts(entries, cuts) === undefined;
  const { now = [], later = [] } = Object.groupBy(due, ({ call }) =>
    hasBegunUndo || call.after === undefined ? 'later' : 'now',
  );
  return { now, later };
}

function isReceived(call: Call): boolean {
  return isFailure(call) && call.order !== undefined;
}

/** For the child of a plain handler: whether it has ended without success in an earlier run of its parent. */
export function hasFailedEarlier(child: FamilyTask, parent: FamilyTask): boolean {
  const { status } = child;
  if (status === undefined || status.outcome === 'succeeded' || findCanceller(status) === 'replacement') return false;
  return isEarlierOutcome(child, parent);
}

/** Whether the child's outcome is from before the retry of its parent. A cancellation may have reached it only afterwards. */
export function isEarlierOutcome(child: FamilyTask, parent: FamilyTask): boolean {
  const { status, finishedZxid = Number.POSITIVE_INFINITY, znode } = child;
  const endZxid = status !== undefined && findCanceller(status) === 'parent' ? znode.stat.mzxid : finishedZxid;
  return child.spec.parent === parent.taskId && endZxid < parent.znode.stat.mzxid && !isResumedFor(child, parent);
}

/** Whether the latest retry of a task was made for this run of its parent. */
export function isResumedFor(
  { retried }: FamilyTask,
  parent: { readonly taskId: TaskId; readonly run: number },
): boolean {
  return retried?.resumedBy?.taskId === parent.taskId && retried.resumedBy.redriven === parent.run;
}
