/** Validates the arguments of a durable handler's calls, which may come from JavaScript. */

import { types } from 'node:util';
import { type MisuseError, misuse } from '@reeve/attempts/journal/misuse-error';
import {
  findDurationAdvice,
  findTimeAdvice,
  isNegativeDuration,
  messageOf,
  nearest,
  toDurationMs,
  toTemporalText,
} from '@reeve/base';
import type { ValueCodec } from '@reeve/base/values';
import type { SignalWaitOptions, StepOptions } from '@reeve/sdk-core/handlers';
import { quoteValue, toTimestamp } from '@reeve/sdk-core/in-handler';
import type { RetryPolicy } from '@reeve/tasks';
import {
  costOfKey,
  findNamedKeys,
  isLimitKey,
  isSerialKey,
  isSignalName,
  KEYS_MAX,
  LIMIT_KEY_RULE,
  RATE_AMOUNT_MAX,
  SIGNAL_NAME_RULE,
  SIGNALS_PENDING_MAX,
  type StepLimits,
  WAIT_MS_MAX,
} from '@reeve/tasks/journal';
import { RETRIES_MAX } from '@reeve/tasks/task';
import { parseMeasured } from '../journal/entry-size.ts';
import type { WaitRequest } from './durable-waits.ts';

const NAME_CHARACTERS_MAX = 200;
const STEP_OPTIONS = [
  'retries',
  'backoff',
  'backoffMax',
  'timeout',
  'cancellable',
  'repeatable',
  'undo',
  'keys',
  'cost',
];

/** Starts the names of the entries that Reeve records for itself. */
export const RESERVED_PREFIX = 'reeve:';

export interface StepPolicy extends RetryPolicy {
  readonly cancellable: boolean;
  /** 0 means no timeout. */
  readonly timeoutMs: number;
  /** Undefined without keys. */
  readonly limits: Omit<StepLimits, 'step'> | undefined;
}

/** @param example a valid call, for the error message */
export function checkName(name: unknown, example: string): void {
  const isText = typeof name === 'string' && name !== '' && name.length <= NAME_CHARACTERS_MAX;
  if (isText && !name.startsWith(RESERVED_PREFIX)) return;
  throw misuse(
    'step_invalid',
    `Invalid step name ${describe(name)}. Use 1 to ${NAME_CHARACTERS_MAX} characters that do not start with "${RESERVED_PREFIX}", as in ${example}.`,
  );
}

/** Returns whether the options of a `changed()` call retire it. @throws MisuseError */
export function isRetired(name: string, options: unknown = {}): boolean {
  checkOptions(name, options, ['retired']);
  const { retired = false } = options as { readonly retired?: unknown };
  checkFlags(name, { retired });
  return retired === true;
}

export function toStepPolicy(name: string, options: StepOptions, task: RetryPolicy): StepPolicy {
  checkOptions(name, options, STEP_OPTIONS);
  const { retries = task.attemptsMax - 1, backoff, backoffMax, timeout = 0, cancellable = true } = options;
  if (!Number.isInteger(retries) || retries < 0 || retries > RETRIES_MAX) {
    throw invalid(name, `retries ${describe(retries)}`, `Use a whole number from 0 to ${RETRIES_MAX}.`);
  }
  checkFlags(name, { cancellable, repeatable: options.repeatable });
  if (options.undo !== undefined && typeof options.undo !== 'function')
    throw invalid(name, `undo ${describe(options.undo)}`, 'Pass a function, as in { undo: (seat) => release(seat) }.');
  const backoffMs = backoff === undefined ? task.backoffMs : toMs(name, 'backoff', backoff);
  const backoffMaxMs =
    backoffMax === undefined ? Math.max(task.backoffMaxMs, backoffMs) : toMs(name, 'backoffMax', backoffMax);
  const timeoutMs = toMs(name, 'timeout', timeout);
  const limits = toStepLimits(name, options);
  return { attemptsMax: retries + 1, backoffMs, backoffMaxMs, cancellable, timeoutMs, limits };
}

/** Returns the distinct keys of a step, and the cost of each. @throws MisuseError */
export function toStepLimits(name: string, options: Pick<StepOptions, 'keys' | 'cost'>): StepPolicy['limits'] {
  if (options.keys === undefined && options.cost === undefined) return undefined;
  const keys = toKeys(name, options.keys ?? []);
  const { cost = {} } = options;
  if (keys.length === 0 && options.cost === undefined) return undefined;
  if (keys.length === 0)
    throw invalid(name, `cost ${describe(cost)}`, "A cost applies to the rate limit of a key. Add keys: ['llm:acme'].");
  const isMap = typeof cost === 'object' && cost !== null && !(Symbol.iterator in cost);
  const given = isMap ? Object.entries(cost) : keys.map((key) => [key, cost] as const);
  for (const [key, amount] of given) {
    if (findNamedKeys(key, keys).length === 0)
      throw invalid(name, `cost for ${quoteValue(key)}`, 'Name one of the keys of the step, or the family of one.');
    if (typeof amount !== 'number' || !(amount >= 0 && amount <= RATE_AMOUNT_MAX)) {
      const advice = `Use a number from 0 to ${RATE_AMOUNT_MAX}, or one for each key, as in { llm: 1800 }.`;
      throw invalid(name, `cost ${describe(amount)}`, advice);
    }
  }
  const amounts = Object.fromEntries(given) as Record<string, number>;
  return { keys, cost: Object.fromEntries(keys.map((key) => [key, Math.ceil(costOfKey(amounts, key))])) };
}

function toKeys(name: string, given: unknown): readonly string[] {
  if (!Array.isArray(given)) throw invalid(name, `keys ${describe(given)}`, "Pass a list, as in ['llm:acme'].");
  for (const key of given) {
    if (!isLimitKey(key)) throw invalid(name, `key ${describe(key)}`, `Use ${LIMIT_KEY_RULE}.`);
    if (!isSerialKey(key)) continue;
    const advice = 'A serial key orders whole tasks. For one step at a time, use another key with a limit of 1.';
    throw invalid(name, `key ${describe(key)}`, advice);
  }
  const keys = [...new Set<string>(given)];
  if (keys.length > KEYS_MAX) throw invalid(name, `keys ${describe(keys)}`, `A step can have at most ${KEYS_MAX}.`);
  return keys;
}

export function toSleepRequest(name: string, duration: unknown): WaitRequest {
  if (duration === undefined) {
    const advice = "Pass a name and a duration, as in sleep('cooling-off', '1d').";
    throw misuse('step_invalid', `Sleep ${quoteValue(name)} has no duration. ${advice}`);
  }
  return { name, durationMs: toWaitMs(name, 'duration', duration) };
}

export function toSleepUntilRequest(name: string, given: unknown, now: number): WaitRequest {
  const time = toTemporalText(given);
  const isTime = typeof time === 'string' || typeof time === 'number' || types.isDate(time);
  const at = isTime ? toTimestamp(typeof time === 'string' ? time : roundTime(time)) : undefined;
  if (at === undefined) {
    const advice =
      findTimeAdvice(given) ??
      "Use a Date, milliseconds since the epoch, or ISO 8601 with an offset, such as '2030-01-31T09:00:00Z'.";
    throw invalid(name, `time ${types.isDate(time) ? '(an invalid Date)' : describe(time)}`, advice);
  }
  if (at - now <= WAIT_MS_MAX) return { name, durationMs: undefined, wakeAt: at };
  throw misuse(
    'step_limit',
    `The time ${new Date(at).toISOString()} of step ${quoteValue(name)} is more than one year away. Use several shorter waits.`,
  );
}

/** Also copies a `Date`, which may come from another realm. */
function roundTime(time: Date | number): Date | number {
  return typeof time === 'number' ? Math.ceil(time) : new Date(time.getTime());
}

export function toSignalRequest(name: string, options: SignalWaitOptions, now: number): WaitRequest {
  checkOptions(name, options, ['signals', 'timeout', 'until', 'keepOpen']);
  const { signals = [name], timeout, until, keepOpen = false } = options;
  checkFlags(name, { keepOpen });
  if (timeout !== undefined && until !== undefined)
    throw invalid(name, 'option "until"', 'Pass it or "timeout", not both.');
  if (!Array.isArray(signals) || signals.length === 0 || signals.length > SIGNALS_PENDING_MAX) {
    const advice = `List 1 to ${SIGNALS_PENDING_MAX} names, as in { signals: ['approve', 'reject'] }.`;
    throw invalid(name, `signals ${describe(signals)}`, advice);
  }
  for (const signal of signals) {
    if (!isSignalName(signal)) throw invalid(name, `signal name ${describe(signal)}`, `Use ${SIGNAL_NAME_RULE}.`);
  }
  return {
    name,
    signals: [...signals],
    keepOpen,
    durationMs: timeout === undefined ? undefined : toWaitMs(name, 'timeout', timeout),
    ...(until !== undefined && toSleepUntilRequest(name, until, now)),
  };
}

/** Returns a copy of the stored form of a step's result. @throws MisuseError */
export function toStoredResult(name: string, result: unknown, codec: ValueCodec): unknown {
  try {
    const json = JSON.stringify(codec.encode(result, 'result')) as string | undefined;
    return json === undefined ? undefined : parseMeasured(json);
  } catch (error) {
    throw misuse('step_result_invalid', `Step ${quoteValue(name)}: ${messageOf(error).slice(0, 500)}`);
  }
}

/** A wait that is computed from a time, as in `dueAt - Date.now()`, is negative if a crash or a backlog has delayed it. */
function toWaitMs(name: string, option: string, value: unknown): number {
  return isNegativeDuration(toTemporalText(value)) ? 0 : toMs(name, option, value);
}

function toMs(name: string, option: string, value: unknown): number {
  const ms = toDurationMs(value);
  if (ms === undefined || !(ms >= 0)) {
    throw invalid(
      name,
      `${option} ${describe(value)}`,
      findDurationAdvice(value) ?? "Use milliseconds, or a duration such as '30s', '1h30m' or '3d'.",
    );
  }
  if (ms <= WAIT_MS_MAX) return Math.ceil(ms);
  throw misuse(
    'step_limit',
    `The ${option} ${describe(value)} of step ${quoteValue(name)} exceeds the limit of one year. Use several shorter waits.`,
  );
}

/** @throws MisuseError */
export function checkFlags(name: string, flags: Readonly<Record<string, unknown>>): void {
  for (const [flag, value = false] of Object.entries(flags))
    if (typeof value !== 'boolean') throw invalid(name, `${flag} ${describe(value)}`, 'Use true or false.');
}

function checkOptions(name: string, options: unknown, known: readonly string[]): void {
  const advise = () => `The options are ${known.join(', ')}.`;
  if (typeof options !== 'object' || options === null || Array.isArray(options)) {
    throw invalid(name, `options ${describe(options)}`, `Pass an object. ${advise()}`);
  }
  const unknown = Object.keys(options).find((key) => !known.includes(key));
  if (unknown === undefined) return;
  const meant = nearest(unknown.slice(0, 200), known);
  throw invalid(name, `option ${quoteValue(unknown)}`, meant === undefined ? advise() : `Did you mean "${meant}"?`);
}

function invalid(name: string, what: string, advice: string): MisuseError {
  return misuse('step_invalid', `Invalid ${what} in step ${quoteValue(name)}. ${advice}`);
}

function describe(value: unknown): string {
  if (typeof value === 'function') return '(a function)';
  if (typeof value !== 'object' || value === null || toTemporalText(value) !== value) return quoteValue(value);
  return Array.isArray(value) ? `(a list of ${value.length})` : '(an object)';
}
