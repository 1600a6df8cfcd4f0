import { type Coordination, estimateDataBytes } from '@reeve/client';

/** About the most bytes, and the most tasks, that a process reads at a time when it scans tasks. */
export const BYTES_PER_READ = 1024 * 1024;
const TASKS_PER_READ_MAX = 500;
/** A shorter list is read atomically, outside the client's window, and does not update the estimate. */
const TASKS_PER_READ_MIN = 10;
/** While the size of the records is unknown. */
const TASKS_PER_FIRST_READ = 60;

/** Returns the size of the records that the client has recently read from these folders together, or 0 if it has read none. */
export function estimateTaskBytes(client: Coordination, ...folders: readonly string[]): number {
  return folders.reduce((sum, folder) => sum + (estimateDataBytes(client, folder) ?? 0), 0);
}

/** Returns for how many tasks at a time to read the records in these folders. */
export function countTasksPerRead(client: Coordination, ...folders: readonly string[]): number {
  const bytes = estimateTaskBytes(client, ...folders);
  if (bytes === 0) return TASKS_PER_FIRST_READ;
  return Math.max(TASKS_PER_READ_MIN, Math.min(TASKS_PER_READ_MAX, Math.floor(BYTES_PER_READ / bytes)));
}
