import { toFallbackName } from '@reeve/tasks/journal';
import type { PastCall } from './call-history.ts';
import type { Replay } from './replay.ts';

/** Bounds the size of the entry, and the number of writes for a long fallback. */
const STEPS_MAX = 10;

/** Call it before a step runs. If the step takes the place of a failed one, returns the write that it has to wait for. */
export function recordFallback(replay: Replay, step: string, call: PastCall): Promise<unknown> | undefined {
  const { entries, history, journal, suspender } = replay;
  const failed = call.lastFailure?.step;
  const failure = failed === undefined ? undefined : entries.find(failed)?.order;
  if (failure === undefined || history.findPlace(call) !== 'catch') return undefined;
  const name = toFallbackName(failure);
  const steps = (entries.find(name)?.value as readonly string[] | undefined) ?? [];
  if (steps.includes(step) || steps.length >= STEPS_MAX) return undefined;
  const entry = { name, kind: 'step', state: 'succeeded', value: [...steps, step], startedAt: journal.now() } as const;
  return suspender.work(() => entries.record(entry));
}
