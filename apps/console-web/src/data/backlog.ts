import { formatDuration } from '@reeve/base/units';
import type { QueueSummary } from '@reeve/console/answers';
import type { Status } from './task-status.ts';

/** The waiting reasons that say more than the rates do. */
const BLOCKERS: Readonly<Record<string, string>> = {
  queue_rate_limited: 'Rate limited',
  handler_rate_limited: 'Rate limited',
  key_rate_limited: 'Rate limited',
  key_held: 'On hold',
  breaker_open: 'Breaker open',
  batch_filling: 'Filling a batch',
  handler_paused: 'Handler paused',
  workers_draining: 'Workers draining',
};

/** The rates are averages over the last minute, and leave out its last few seconds. */
const RATE_WINDOW_MS = 60_000;

/** Describes a queue's backlog. What holds now comes before the rates, which describe the past. */
export function describeBacklog(queue: QueueSummary, now: number): { readonly is: Status; readonly word: string } {
  const { ready, running, paused, workers, readySince = now } = queue;
  const finishedPerSecond = queue.succeededPerSecond + queue.failedPerSecond;
  const gain = finishedPerSecond - queue.submittedPerSecond;
  if (paused !== undefined) return { is: 'paused', word: 'Paused' };
  if (ready === 0) return { is: 'succeeded', word: 'No backlog' };
  const blocker = workers === 0 ? 'No workers' : BLOCKERS[queue.reasons?.[0]?.code ?? ''];
  if (blocker !== undefined) return { is: 'warning', word: blocker };
  if (finishedPerSecond === 0) {
    const isDraining = running > 0 && now - readySince < RATE_WINDOW_MS;
    return isDraining ? { is: 'running', word: 'Draining' } : { is: 'warning', word: 'Stalled' };
  }
  const growth = Math.round((-gain * RATE_WINDOW_MS) / 1_000);
  if (gain <= -0.1) return { is: 'warning', word: `Grew by ${growth.toLocaleString('en')} in 1 min` };
  return { is: 'running', word: gain <= 0 ? 'Steady' : `Clears in ${formatDuration((ready / gain) * 1_000)}` };
}
