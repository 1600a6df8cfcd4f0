import { type Continuation, isSignalTimeout, parseChildEntryName, toContinuationName } from '@reeve/tasks/journal';
import { findRoute } from './code-lookup/index.ts';
import type { PastCall } from './past-call.ts';
import type { Replay } from './replay.ts';

/** Bounds the size of the entry, and the number of writes after one failure. */
const CALLS_MAX = 10;
const EMPTY: Continuation = { calls: [], restarted: [] };

interface Work {
  readonly entryName: string;
  readonly past: PastCall;
  readonly hasUndo: boolean;
}

/** Call it before a step runs or a child is submitted. Returns a write if a retry must know that it followed a failure. */
export function recordContinuation(replay: Replay, work: Work): Promise<unknown> | undefined {
  const { entries, journal, suspender, over, overOrCancelled } = replay;
  const { trace } = work.past;
  const failure = findLastFailure(replay, work.past);
  if (failure === undefined || over.aborted) return undefined;
  const name = toContinuationName(failure);
  const known = (entries.find(name)?.value as Continuation | undefined) ?? EMPTY;
  // A cancelled task begins no new work. But a step that began earlier now gets an entry that does not show that try.
  if (overOrCancelled.aborted && !known.calls.includes(work.entryName)) return undefined;
  const value = addWork(replay, known, work);
  if (value === undefined || (trace !== undefined && findRoute(trace).isUnwinding)) return undefined;
  return suspender.work(() =>
    entries.record({ name, kind: 'step', state: 'succeeded', value, startedAt: journal.now() }),
  );
}

/** The number of the last failure or signal timeout that the handler had received before the call. */
function findLastFailure({ entries, history }: Replay, call: PastCall): number | undefined {
  const failed = call.failedEntry === undefined ? undefined : entries.find(call.failedEntry);
  const waits = history.listWaitsBefore(call).flatMap((name) => entries.find(name) ?? []);
  const orders = [failed, ...waits.filter(isSignalTimeout)].flatMap((entry) => entry?.order ?? []);
  return orders.length === 0 ? undefined : Math.max(...orders);
}

/** Returns undefined if the record says enough. */
function addWork({ entries }: Replay, { calls, restarted }: Continuation, work: Work): Continuation | undefined {
  const isLasting = (name: string) => {
    const entry = entries.find(name);
    return entry === undefined
      ? parseChildEntryName(name) !== undefined
      : entry.state === 'succeeded' && !entry.undoable;
  };
  if (restarted.length > 0 || calls.some(isLasting)) return undefined;
  const { entryName, hasUndo } = work;
  if (calls.includes(entryName))
    return hasUndo || entries.find(entryName) !== undefined ? undefined : { calls, restarted: [entryName] };
  // Leave room for work without an `undo`, which is all that remains after the undos.
  return calls.length < (hasUndo ? CALLS_MAX / 2 : CALLS_MAX) ? { calls: [...calls, entryName], restarted } : undefined;
}
