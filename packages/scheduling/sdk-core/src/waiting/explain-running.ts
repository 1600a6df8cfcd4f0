import type { Coordination } from '@reeve/client';
import { readAll, SignalStore, type TaskDescription, toRecordResult } from '@reeve/task-store';
import { BLOB_WAIT, decodeWorker, type OpenWait, type TaskId, type WaitingReason } from '@reeve/tasks';
import type { ScanOptions } from './task-scan.ts';

/** Explains why an assigned task makes no progress, if its worker has reported a reason. */
export async function explainRunning(
  client: Coordination,
  { layout, request }: ScanOptions,
  { taskId, assignment }: TaskDescription,
): Promise<WaitingReason | undefined> {
  if (assignment === undefined) return undefined;
  const [stored] = await readAll(client, [layout.worker(assignment.workerId)], request);
  const worker = toRecordResult('worker', stored, decodeWorker);
  return worker.kind === 'found' && worker.value.awaitingBlob?.includes(taskId) === true ? BLOB_WAIT : undefined;
}

/** Leaves out the waits whose signal has been sent. A task that waits for the blob store has not taken it yet. */
export async function omitAnsweredWaits(
  client: Coordination,
  { layout, request }: ScanOptions,
  { taskId, waits }: { readonly taskId: TaskId; readonly waits: readonly OpenWait[] },
): Promise<readonly OpenWait[]> {
  const pending = await new SignalStore(client, layout).readPending(taskId, request);
  const names = new Set(pending.map(({ record }) => record?.name));
  return waits.filter(({ signals }) => !signals.some((name) => names.has(name)));
}
