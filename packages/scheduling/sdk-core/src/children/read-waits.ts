import { readJournal } from '@reeve/task-store';
import type { JournalEntry, TaskId } from '@reeve/tasks';
import type { HandleContext } from '../results/submitted-task.ts';
import { LargeValues } from '../values/large-values.ts';

type Context = Pick<HandleContext, 'connection' | 'layout'>;

/** Returns the sleep and signal steps of a workflow. Outlasts an outage of the blob store. */
export async function readWaits(
  context: Context,
  taskId: TaskId,
  signal: AbortSignal,
): Promise<readonly JournalEntry[]> {
  const { connection, layout } = context;
  const journal = await connection.run((client, request) => readJournal(client, { layout, taskId }, request), {});
  const options = { signal, timeoutMs: Number.POSITIVE_INFINITY, isCached: true, awaitsRestore: true };
  const load = async (entry: JournalEntry): Promise<JournalEntry> => {
    if (entry.signal?.payloadBlob === undefined) return entry;
    const { payloadBlob, ...received } = entry.signal;
    return { ...entry, signal: { ...received, payload: await LargeValues.of(context).load(payloadBlob, options) } };
  };
  return Promise.all((journal?.entries ?? []).map(load));
}
