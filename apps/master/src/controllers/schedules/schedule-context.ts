import type { Coordination } from '@reeve/client';
import type { QueuedSchedule, TakenKey } from '@reeve/schedules';
import { readKeys, TaskStore } from '@reeve/task-store';
import { decideClaim, type FoundKey, type Layout, type TaskId, type TaskStatus, type UniqueKey } from '@reeve/tasks';

/** What the turns of schedules are decided from, beside these themselves. */
export interface Surroundings {
  readonly now: number;
  /** Who has their unique keys. */
  readonly keys: ReadonlyMap<string, FoundKey>;
  /** What has come of their tasks, for those that count failures. */
  readonly ended: ReadonlyMap<TaskId, TaskStatus>;
}

/** What is asked. */
interface Parts {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly isUnfinished: (taskId: TaskId) => boolean;
}

/** Reads what schedules depend on that are due; nothing for most of them. */
export async function readAround(parts: Parts, due: readonly QueuedSchedule[], now: number): Promise<Surroundings> {
  const { client, layout } = parts;
  const hashes = due.flatMap(({ schedule }) => schedule.task.unique?.hash ?? []);
  const keys = hashes.length === 0 ? new Map() : await readKeys(client, { layout, hashes });
  return { now, keys, ended: await readEnded(parts, due) };
}

async function readEnded(
  { client, layout, isUnfinished }: Parts,
  due: readonly QueuedSchedule[],
): Promise<Surroundings['ended']> {
  const taskIds = due
    .filter(({ schedule }) => schedule.pauseAfterFailures !== undefined)
    .flatMap(({ ticks }) => ticks?.record.unfinished ?? [])
    .filter((taskId) => !isUnfinished(taskId));
  if (taskIds.length === 0) return new Map();
  const statuses = await new TaskStore(client, layout).readStatuses(taskIds);
  return new Map(
    statuses.flatMap((status, at) => (status.kind === 'found' ? [[taskIds[at] as TaskId, status.value] as const] : [])),
  );
}

/** Who keeps the tasks of a schedule from being made, as they have the same unique key. */
export function takenBy(unique: UniqueKey | undefined, found: FoundKey | undefined, now: number): TakenKey | undefined {
  if (unique === undefined || found === undefined || decideClaim(unique, found, now) !== 'taken') return undefined;
  const isUnfinished = found.task === 'waiting' || found.task === 'started';
  return { taskId: found.taskId, task: isUnfinished ? 'unfinished' : 'finished' };
}
