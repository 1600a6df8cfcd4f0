import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { readKeys, readOutlines, toSpecResult } from '@reeve/task-store';
import { findValue, isLatestOnly, isSuperseded, type TaskId } from '@reeve/tasks';

/** Returns those of the tasks that have `unique.latestOnly`, and whose key a later task has taken. */
export function findSuperseded(
  { connection, layout }: ReeveSession,
  taskIds: readonly TaskId[],
  signal: AbortSignal,
): Promise<readonly TaskId[]> {
  const paths = taskIds.map((taskId) => layout.task(taskId));
  return connection.run(
    async (client, request) => {
      const znodes = await readOutlines(client, paths, request);
      const keyed = taskIds.flatMap((taskId, at) => {
        const unique = findValue(toSpecResult(znodes[at]))?.unique;
        return unique && isLatestOnly(unique) ? [{ taskId, unique }] : [];
      });
      if (keyed.length === 0) return [];
      const holders = await readKeys(client, { layout, hashes: keyed.map(({ unique }) => unique.hash) }, request);
      return keyed.flatMap(({ taskId, unique }) =>
        isSuperseded(taskId, unique, holders.get(unique.hash)) ? taskId : [],
      );
    },
    { signal },
  );
}
