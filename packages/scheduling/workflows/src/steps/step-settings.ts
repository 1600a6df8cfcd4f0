/* The settings of a step that a reference may supply: `parallel`, `sleep` and `timeout`. */

import { toDurationMs } from '@reeve/base';
import { toPlainJson } from '@reeve/base/values';
import { WAIT_MS_MAX } from '@reeve/tasks';
import { toNumber } from '../condition.ts';
import { isReference, resolve, type Scope } from '../reference.ts';
import { invalidValue } from '../task-template.ts';
import { PARALLEL_DEFAULT, type Reference, type SignalStep, type Step, type WaitStep } from '../workflow.ts';

export const DURATION_RULE = 'a duration of at most one year, such as "30s", "1h30m" or "3d"';

/** Returns undefined for anything but milliseconds or a duration within the limit of a wait. */
export function toWaitMs(value: unknown): number | undefined {
  const ms = toDurationMs(value);
  return ms !== undefined && Number.isInteger(ms) && ms >= 0 && ms <= WAIT_MS_MAX ? ms : undefined;
}

/** The length of a sleep, or the timeout of a signal step. @throws StepError */
export function resolveWaitMs(step: WaitStep, scope: Scope): number | undefined {
  const given = step.sleep ?? (step as SignalStep).timeout;
  if (!isReference(given)) return toWaitMs(given);
  const value = toPlainJson(resolve(given, scope));
  const ms = toWaitMs(value);
  if (ms !== undefined) return ms;
  throw unusable(given, { value, key: step.sleep === undefined ? 'timeout' : 'sleep', rule: DURATION_RULE });
}

/** The number of items that may run concurrently. @throws StepError */
export function resolveParallel({ parallel = PARALLEL_DEFAULT }: Pick<Step, 'parallel'>, scope: Scope): number {
  if (!isReference(parallel)) return parallel;
  const value = toPlainJson(resolve(parallel, scope));
  const count = toNumber(value);
  if (typeof count === 'number' && Number.isSafeInteger(count) && count >= 1) return count;
  throw unusable(parallel, { value, key: 'parallel', rule: 'a whole number of at least 1' });
}

interface Unusable {
  readonly value: unknown;
  readonly key: string;
  readonly rule: string;
}

function unusable({ $from }: Reference, { value, key, rule }: Unusable): Error {
  return invalidValue(`"${key}" must be ${rule}, but ${$from} is ${JSON.stringify(value ?? null).slice(0, 200)}.`);
}
