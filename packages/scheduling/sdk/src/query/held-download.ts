import type { Coordination } from '@reeve/client';
import { HistoryStore, listBlobProblems, type TaskDescription } from '@reeve/task-store';
import { HistoryLayout, type WaitingReason } from '@reeve/tasks';
import type { ScanOptions } from './task-scan.ts';

/**
 * Explains why an assigned task with a large payload has not started. A worker keeps such a task between its downloads if
 * a retry record would cost the task its place in line, so no record of the task holds the reason.
 */
export async function explainHeldDownload(
  client: Coordination,
  { layout, request }: ScanOptions,
  { taskId, assignment, progress }: TaskDescription,
): Promise<WaitingReason | undefined> {
  if (assignment === undefined || progress !== undefined) return undefined;
  const [state, servers] = await Promise.all([
    new HistoryStore(client, layout.root).read(request),
    client.exists(new HistoryLayout(layout.root).servers, request),
  ]);
  const toReason = (message: string): WaitingReason => ({ code: 'awaiting_blob', message });
  if (state?.lost?.taskIds.includes(taskId)) return toReason('the blob store has lost one of its large values');
  // A change of the registrations since the assignment means that the download may have preceded the problem.
  if (state === undefined || servers === undefined || servers.pzxid > assignment.fence) return undefined;
  if (state.servers.some(({ blobProblem }) => blobProblem?.kind !== 'wrong')) return undefined;
  const [problem] = listBlobProblems({ servers: state.servers });
  return toReason(problem?.message ?? 'its payload is in the blob store, and no history process is running');
}
