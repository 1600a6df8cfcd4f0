import type { TaskSpec, TaskStatus } from '../records/task.ts';

/**
 * A task outlives a shorter `retain` by this much. It is the SDK's default timeout: a submit whose reply was lost is
 * repeated for that long, and would create a deleted task again. A waiting caller also needs time to read the result.
 */
export const RETAIN_GRACE_MS = 30_000;

/** Returns how long a finished task is kept at most, or undefined if only the cluster's retention applies. The status has the handler's default applied. */
export function findRetainMs({ retainMs }: Pick<TaskSpec, 'retainMs'>, status: TaskStatus): number | undefined {
  return status.retainMs ?? retainMs?.[status.outcome];
}
