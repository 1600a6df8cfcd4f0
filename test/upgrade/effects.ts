import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** One execution of a step or child, as it recorded it itself. */
export interface StepEffect {
  /** The root of its family. */
  readonly taskId: string;
  readonly name: string;
  /** A step's idempotency key, or the id of a child. */
  readonly idempotencyKey: string;
  /** The worker incarnation that ran it. */
  readonly worker: string;
}

/** Whether a worker incarnation may have stopped between an effect and its record. */
export type WasInterrupted = (worker: string) => boolean;

/** Checks that each effect of a family happened once, plus at most once for each interrupted worker, with one idempotency key. */
export function findStepFaults(
  { taskId, names }: { readonly taskId: string; readonly names: readonly string[] },
  effects: readonly StepEffect[],
  wasInterrupted: WasInterrupted,
): readonly string[] {
  return names.flatMap((name) => {
    const runs = effects.filter((effect) => effect.taskId === taskId && effect.name === name);
    const interrupted = new Set(runs.map(({ worker }) => worker).filter(wasInterrupted));
    const keys = new Set(runs.map(({ idempotencyKey }) => idempotencyKey));
    if (keys.size === 1 && runs.length <= 1 + interrupted.size) return [];
    return [`step ${name} of task ${taskId} ran ${runs.length} times: ${JSON.stringify(runs)}`];
  });
}

export function readEffects(directory: string): readonly StepEffect[] {
  return readdirSync(directory)
    .filter((name) => name.endsWith('.steps'))
    .flatMap((name) => readFileSync(join(directory, name), 'utf8').split('\n').slice(0, -1))
    .map((line) => JSON.parse(line) as StepEffect);
}
