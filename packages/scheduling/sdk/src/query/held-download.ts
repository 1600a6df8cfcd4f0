import type { Coordination } from '@reeve/client';
import { HistoryStore, listBlobProblems, type TaskDescription, TaskStore } from '@reeve/task-store';
import { findPayloadBlob, HistoryLayout, type WaitingReason } from '@reeve/tasks';
import type { ScanOptions } from './task-scan.ts';

/**
 * Explains why an assigned task waits for a large value. A worker keeps such a task between its downloads if a retry
 * record would cost the task its place in line or replace an earlier one, so no record of the task holds the reason. The
 * worker lists it in its progress record instead. For a worker of 1.2, a wait for the payload is inferred from history.
 */
export async function explainHeldDownload(
  client: Coordination,
  { layout, request }: ScanOptions,
  { taskId, spec, assignment, progress }: TaskDescription,
): Promise<WaitingReason | undefined> {
  if (assignment === undefined) return undefined;
  const [reported] = await new TaskStore(client, layout).readProgress([assignment.workerId], request);
  const isReported = reported?.awaitingBlob?.includes(taskId) === true;
  if (!isReported && (progress !== undefined || findPayloadBlob(spec.work) === undefined)) return undefined;
  const [state, servers] = await Promise.all([
    new HistoryStore(client, layout.root).read(request),
    client.exists(new HistoryLayout(layout.root).servers, request),
  ]);
  const toReason = (message: string): WaitingReason => ({ code: 'awaiting_blob', message });
  if (state?.lost?.taskIds.includes(taskId)) return toReason('the blob store has lost one of its large values');
  if (isReported) return toReason('waiting for the blob store to serve one of its large values');
  // A change of the registrations since the assignment means that the download may have preceded the problem.
  if (state === undefined || servers === undefined || servers.pzxid > assignment.fence) return undefined;
  if (state.servers.some(({ blobProblem }) => blobProblem?.kind !== 'wrong')) return undefined;
  const [problem] = listBlobProblems({ servers: state.servers });
  return toReason(
    problem?.message ?? 'its payload is in the blob store, and no history process is running or answering',
  );
}
