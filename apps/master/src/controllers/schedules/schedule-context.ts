import type { QueuedSchedule, StoredSchedule, TakenKey } from '@reeve/schedules';
import { readKeys, TaskStore } from '@reeve/task-store';
import { decideClaim, type FoundKey, type TaskId, type TaskStatus, type UniqueKey } from '@reeve/tasks';
import type { TermParts } from '../controller.ts';

/** The inputs for planning ticks, besides the schedules themselves. */
export interface ScheduleContext {
  readonly now: number;
  /** The current holders of their deduplication keys. */
  readonly keys: ReadonlyMap<string, FoundKey>;
  /** The statuses of finished tasks, for schedules that count failures. */
  readonly ended: ReadonlyMap<TaskId, TaskStatus>;
}

export interface ReadOptions extends TermParts<'client' | 'layout'> {
  readonly isUnfinished: (taskId: TaskId) => boolean;
}

/** Reads the state that the due schedules depend on. Most need no reads. */
export async function readScheduleContext(
  options: ReadOptions,
  due: readonly QueuedSchedule[],
  now: number,
): Promise<ScheduleContext> {
  const { client, layout } = options;
  const hashes = due.flatMap(({ schedule }) => schedule.task.unique?.hash ?? []);
  const keys = hashes.length === 0 ? new Map() : await readKeys(client, { layout, hashes });
  return { now, keys, ended: await readEndedTasks(options, due.flatMap(listUncounted)) };
}

/** Lists the tasks whose outcomes a schedule has yet to count. */
export function listUncounted({ schedule, ticks }: StoredSchedule): readonly TaskId[] {
  return (schedule.pauseAfterFailures !== undefined && ticks?.record.unfinished) || [];
}

/** Reads the statuses of those tasks that have finished. */
export async function readEndedTasks(
  { client, layout, isUnfinished }: ReadOptions,
  all: readonly TaskId[],
): Promise<ScheduleContext['ended']> {
  const taskIds = all.filter((taskId) => !isUnfinished(taskId));
  if (taskIds.length === 0) return new Map();
  const statuses = await new TaskStore(client, layout).readStatusOutlines(taskIds);
  return new Map(
    statuses.flatMap((status, at) => (status.kind === 'found' ? [[taskIds[at] as TaskId, status.value] as const] : [])),
  );
}

/** Returns the task that blocks a schedule by holding its deduplication key. */
export function findKeyHolder(
  unique: UniqueKey | undefined,
  found: FoundKey | undefined,
  now: number,
): TakenKey | undefined {
  if (unique === undefined || found === undefined || decideClaim(unique, found, now) !== 'taken') return undefined;
  const isUnfinished = found.task === 'waiting' || found.task === 'started';
  return { taskId: found.taskId, task: isUnfinished ? 'unfinished' : 'finished' };
}
