import type { Violation } from '../history.ts';
import { RETAIN_GRACE_MS } from '../settings.ts';
import type { Ledger } from './ledger.ts';

const CLOCK_ERROR_MS = 400;
/** A run ends only after the cluster has been idle for longer than this. */
const OBSERVED_MS = 2_000;

/** A primary deletes a task when its `retain` has passed and no parent or joiner needs it, and not before. */
export function checkRetain({ tasks, sessions, unfinished, journals }: Ledger, retainMax: number): Violation[] {
  const runCount = [...tasks.values()].reduce((count, { runs }) => count + runs.length, 0);
  return [...tasks.values()].flatMap(({ id: taskId, spec, runs, isDeleted }) => {
    const { end, status, removed, isDeletionRequested } = runs.at(-1) ?? {};
    if (end === undefined || status === undefined) return [];
    const throttleMs = spec.unique?.forMs
      ? (runs.findLast(({ isRetry }) => !isRetry)?.start.atMs ?? 0) + spec.unique.forMs - end.atMs
      : 0;
    const retainMs = Math.max(spec.retainMs?.[status.outcome] ?? Infinity, RETAIN_GRACE_MS, throttleMs);
    if (!isDeleted) {
      const readers = [spec.parent ?? '', ...journals.listJoiners(taskId)];
      const mayBeNeeded = unfinished.size > 0 || readers.some((id) => tasks.get(id)?.isDeleted === false);
      return retainMs > OBSERVED_MS || mayBeNeeded ? [] : [{ rule: 'retain', taskId, message: 'was never deleted' }];
    }
    if (removed === undefined || !sessions.masters.has(removed.session) || runCount > retainMax) return [];
    if (isDeletionRequested) return [];
    const keptMs = removed.atMs - end.atMs;
    return keptMs + CLOCK_ERROR_MS >= retainMs
      ? []
      : [{ rule: 'retain', taskId, message: `was kept only ${keptMs} ms` }];
  });
}
