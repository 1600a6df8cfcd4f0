/* Reads the failed task of a nested workflow, for the task that continues its work. */

import { readJournal, runNumber, TaskStore } from '@reeve/task-store';
import type { JournalEntry, TaskId } from '@reeve/tasks';
import type { HandleContext } from '../results/submitted-task.ts';
import { unknownTaskError } from '../results/task-result.ts';
import { LargeValues } from '../values/large-values.ts';

type Context = Pick<HandleContext, 'connection' | 'layout'>;

/** Returns its sleep and signal steps. Outlasts an outage of the blob store. */
export async function readWaits(
  context: Context,
  taskId: TaskId,
  signal: AbortSignal,
): Promise<readonly JournalEntry[]> {
  const { connection, layout } = context;
  const journal = await connection.run((client, request) => readJournal(client, { layout, taskId }, request), {});
  const options = { signal, timeoutMs: Number.POSITIVE_INFINITY, isCached: true };
  const load = async (entry: JournalEntry): Promise<JournalEntry> => {
    if (entry.signal?.payloadBlob === undefined) return entry;
    const { payloadBlob, ...received } = entry.signal;
    return { ...entry, signal: { ...received, payload: await LargeValues.of(context).load(payloadBlob, options) } };
  };
  return Promise.all((journal?.entries ?? []).map(load));
}

/** @throws ReeveError `task_unknown` */
export async function countRuns({ connection, layout }: Context, taskId: TaskId): Promise<number> {
  const [spec] = await connection.run(
    (client, request) => new TaskStore(client, layout).readSpecs([taskId], request),
    {},
  );
  if (spec?.kind !== 'found') throw unknownTaskError(taskId);
  return runNumber(spec.version, spec.value) + 1;
}
