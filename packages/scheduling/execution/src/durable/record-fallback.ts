import { type Fallback, toFallbackName } from '@reeve/tasks/journal';
import type { PastCall } from './call-history.ts';
import type { Replay } from './replay.ts';

/** These bound the size of the entry, and the number of writes for a long fallback. */
const CALLS_MAX = 10;
const AWAITED_MAX = 100;

/** Call it before a step runs or a child is submitted. Returns a write if that call takes the place of a failed one. */
export function recordFallback(replay: Replay, entryName: string, call: PastCall): Promise<unknown> | undefined {
  const { entries, history, journal, suspender, overOrCancelled } = replay;
  if (call.cause === undefined || overOrCancelled.aborted || history.findPlace(call) !== 'catch') return undefined;
  const { taskIds } = call.cause;
  const failure = entries.find(call.cause.entryName)?.order;
  if (failure === undefined || taskIds.length > AWAITED_MAX) return undefined;
  const name = toFallbackName(failure);
  const calls = (entries.find(name)?.value as Fallback | undefined)?.calls ?? [];
  if (calls.includes(entryName) || calls.length >= CALLS_MAX) return undefined;
  const value: Fallback = { calls: [...calls, entryName], taskIds };
  return suspender.work(() =>
    entries.record({ name, kind: 'step', state: 'succeeded', value, startedAt: journal.now() }),
  );
}
