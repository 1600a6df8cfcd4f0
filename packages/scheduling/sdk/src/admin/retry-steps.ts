import { chunk, eachLimited } from '@reeve/base';
import { existAll, readJournal } from '@reeve/task-store';
import { RecordError, type TaskId } from '@reeve/tasks';
import { findRetryStep, listRetrySteps, type RetryStart } from '@reeve/tasks/journal';
import type { ReeveSession } from '../connection/session-access.ts';
import { unknownStartError } from '../families/retry-start.ts';

const TASKS_PER_READ = 1_000;
/** A stored journal has up to 10 MiB, and none is kept after its search. */
const JOURNALS_IN_FLIGHT = 8;
const NAMES_MAX = 1_000;

/**
 * Returns the tasks that have no step from which this retry could begin.
 *
 * @throws ReeveError `invalid_argument` if some have steps, and none has the one that is named
 */
export async function findTasksWithoutStart(
  { connection, layout }: ReeveSession,
  { taskIds, start }: { readonly taskIds: readonly TaskId[]; readonly start: RetryStart },
  signal: AbortSignal,
): Promise<ReadonlySet<TaskId>> {
  const without = new Set(taskIds);
  const names = new Set<string>();
  for (const some of chunk(taskIds, TASKS_PER_READ)) {
    const paths = some.map((taskId) => layout.stepsOf(taskId));
    const hasJournal = await connection.run((client, request) => existAll(client, paths, request), { signal });
    const durable = some.filter((_, at) => hasJournal[at]);
    await eachLimited(durable, JOURNALS_IN_FLIGHT, async (taskId) => {
      const { entries = [] } =
        (await connection.run(
          (client, request) => readJournal(client, { layout, taskId }, request).catch(ignoreUnreadable),
          { signal },
        )) ?? {};
      if (findRetryStep(entries, start) !== undefined) without.delete(taskId);
      for (const { name } of listRetrySteps(entries)) if (names.size < NAMES_MAX) names.add(name);
    });
  }
  if ('step' in start && names.size > 0 && without.size === taskIds.length) throw unknownStartError(start, names);
  return without;
}

function ignoreUnreadable(error: unknown): undefined {
  if (error instanceof RecordError) return undefined;
  throw error;
}
