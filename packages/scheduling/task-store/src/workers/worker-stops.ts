import { tryParseJson } from '@reeve/base';
import type { Coordination, RequestOptions, TransactionPart } from '@reeve/client';
import type { Layout } from '@reeve/tasks';
import { writeOne } from '../multi-write.ts';
import { readZnodes } from '../reads/read-records.ts';
import type { Target } from '../target.ts';

/**
 * How a worker was stopped. `idle`: it has recorded the result of every repeatable attempt that it began, so any other
 * assignment of such a task never started. `busy`: its remaining assignments may have started.
 */
export type WorkerStop = 'idle' | 'busy';

/**
 * Records a graceful stop, just before the worker's session is closed. The primary may assign tasks until it sees that
 * close, and must not take them for tasks of a crashed worker. The record is the data of the worker's assignment folder,
 * which lasts as long as any assignment. Writes nothing if the session has already ended.
 */
export async function recordWorkerStop(
  client: Coordination,
  { layout, workerId, stop }: { readonly layout: Layout; readonly workerId: string; readonly stop: WorkerStop },
  options?: RequestOptions,
): Promise<void> {
  const data = Buffer.from(JSON.stringify({ v: 1, stop }));
  const write: TransactionPart = { op: 'setData', path: layout.assignmentsOf(workerId), data };
  // Twice, because the primary takes the statuses between two writes of this folder for successes.
  await writeOne(client, [{ op: 'check', path: layout.worker(workerId) }, write, write], options);
}

/** Returns those of the departed workers that were stopped gracefully. */
export async function readWorkerStops(
  { client, layout }: Target,
  workerIds: readonly string[],
): Promise<ReadonlyMap<string, WorkerStop>> {
  const stops = new Map<string, WorkerStop>();
  for (const { at, data } of await readZnodes(client, workerIds.map(layout.assignmentsOf))) {
    const { stop } = Object(tryParseJson(data));
    if (stop === 'idle' || stop === 'busy') stops.set(workerIds[at] as string, stop);
  }
  return stops;
}
