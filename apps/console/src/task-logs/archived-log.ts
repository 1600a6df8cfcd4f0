import type { Reeve, TaskReport } from '@reeve/sdk';
import { getSession, toIncomplete } from '@reeve/sdk/following';
import type { LogPiece } from './attempt-logs.ts';

/** Returns the full log of an attempt from history, or undefined if history lacks it or is unavailable. */
export async function readArchivedLog(
  reeve: Reeve,
  { report: { taskId, status }, attempt }: { readonly report: TaskReport; readonly attempt: number },
  signal: AbortSignal,
): Promise<LogPiece | undefined> {
  if (status === undefined) return undefined;
  const { history } = getSession(reeve);
  try {
    const found = await history.call('runs', { taskId }, { signal });
    // After a manual retry, the latest archived run may be an earlier one.
    const run = found?.runs.find((one) => one.status.finishedAt === status.finishedAt);
    if (!run?.logs.some((log) => log.attempt === attempt && log.state !== 'unavailable')) return undefined;
    const { log } = (await history.call('log', { taskId, run: run.run, attempt }, { signal })) ?? {};
    if (log === undefined) return undefined;
    const bytes = Buffer.from(log.text);
    const from = log.state === 'truncated' ? Math.max(0, log.bytes - bytes.length) : 0;
    return { from, bytes, total: from + bytes.length };
  } catch (error) {
    // The caller falls back to the stored tail, which is marked as partial.
    if (!signal.aborted) toIncomplete(error);
    return undefined;
  }
}
