import type { Znode } from '@reeve/client';
import { runNumber, toSpecResult } from '@reeve/task-store';
import { decodeRetried, type TaskId, type TaskSpec, taskIdTime } from '@reeve/tasks';

/** The first write of a cluster that was restored from a backup. */
export interface Restore {
  readonly zxid: number;
  /** Milliseconds since the epoch, on the coordinators' clock. */
  readonly at: number;
}

/** A task's znode and its decoded spec. */
export interface StoredTask {
  readonly taskId: TaskId;
  readonly znode: Znode;
  readonly spec: TaskSpec;
}

/** `true` or `false` if the task itself decides whether it may have run, or the parent that decides it. */
export type Doubt = boolean | { readonly parent: TaskId };

/** How far ahead a submitter's clock may have been. */
const CLOCK_SKEW_MS_MAX = 24 * 3_600_000;

/** A cheap over-approximation. Children inherit the time in their parent's id, and ticks have their scheduled time. */
export function mayPredate(taskId: TaskId, restore: Restore): boolean {
  return taskIdTime(taskId) <= restore.at + CLOCK_SKEW_MS_MAX;
}

export function toStoredTask(taskId: TaskId, znode: Znode): StoredTask | undefined {
  const found = toSpecResult({ ok: true, ...znode });
  return found.kind === 'found' ? { taskId, znode, spec: found.value } : undefined;
}

/**
 * Decides whether an unfinished task may have run in the history that the restore has lost. That holds for the tasks in
 * the backup, for the ticks that were due before the restore, and for the descendants of both, which are submitted again.
 */
export function findDoubt(task: StoredTask, restore: Restore): Doubt {
  if (wasRetriedSince(task, restore) && !hidesOnceWork(task, restore)) return false;
  if (task.znode.stat.czxid < restore.zxid) return true;
  const { parent, schedule } = task.spec;
  if (parent !== undefined) return { parent };
  return schedule?.reason === 'tick' && schedule.at <= restore.at;
}

/** A manual retry is the operator's decision. Moving a task or ending its delay is not, but also writes its znode. */
function wasRetriedSince({ znode: { data, stat }, spec }: StoredTask, restore: Restore): boolean {
  if (runNumber(stat.version, spec) === 0 || stat.mzxid < restore.zxid) return false;
  if (stat.czxid > restore.zxid || spec.moved === undefined) return true;
  return (decodeRetried(data)?.at ?? Number.POSITIVE_INFINITY) > restore.at;
}

/**
 * A repeatable task that had finished in the backup may have been retried in the lost history too. Its old outcome shows
 * none of the at-most-once children that it started then, so retrying it is no decision about them.
 */
function hidesOnceWork({ znode, spec }: StoredTask, restore: Restore): boolean {
  return spec.repeat !== 'once' && (decodeRetried(znode.data)?.finishedZxid ?? restore.zxid) < restore.zxid;
}
