import { copyArgument, nearest } from '@reeve/base';
import { ReeveError } from '../reeve-error.ts';
import { quoteValue } from '../submit/argument-checks.ts';

/** What to use instead of BullMQ's names, by the function that received them. */
const BULLMQ_NAMES: Readonly<Record<string, ReadonlyMap<string, string>>> = {
  'connect()': new Map([
    ['connection', 'connect'],
    ['host', 'connect'],
    ['port', 'connect'],
    ['prefix', 'namespace'],
  ]),
  'runWorker()': new Map([
    ['connection', 'connect'],
    ['prefix', 'namespace'],
    ['lockDuration', 'sessionTimeoutMs'],
  ]),
  'handler()': new Map([['defaultJobOptions', 'defaults']]),
  'schedules.put()': new Map([
    ['pattern', 'cron'],
    ['tz', 'timeZone'],
    ['startDate', 'from'],
    ['endDate', 'until'],
    ['limit', 'times'],
    ['offset', 'phase'],
  ]),
};

const CALL_OPTIONS: readonly string[] = ['signal', 'timeoutMs'];

export interface KnownOptions {
  /** The function or the option that takes the options, such as `connect()`. */
  readonly of: string;
  readonly known: readonly string[];
  /** The option under which task options belong, with their names. */
  readonly nested?: { readonly under: string; readonly names: readonly string[] };
  /** Default: `invalid_argument`. */
  readonly code?: 'invalid_task' | 'invalid_schedule';
}

/** Refuses an unknown option, unless its value is undefined. @throws ReeveError */
export function requireKnownOptions(options: unknown, { of, known, nested, code }: KnownOptions): void {
  const refuse = (message: string, advice: string) =>
    new ReeveError({ code: code ?? 'invalid_argument', advice }, message);
  const listKnown = () => `The options are ${known.join(', ')}.`;
  if (typeof options !== 'object' || options === null || Array.isArray(options))
    throw refuse(`The options of ${of} must be an object; got ${quoteValue(options)}.`, listKnown());
  if ('addEventListener' in options)
    throw refuse(`The options of ${of} must be an object; got an AbortSignal.`, listKnown());
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || known.includes(name)) continue;
    const meant = BULLMQ_NAMES[of]?.get(name) ?? nearest(name.slice(0, 200), known);
    const suggestion = meant === undefined ? '' : ` Did you mean "${meant}"?`;
    const hint = nested?.names.includes(name) ? ` Move it under "${nested.under}".` : suggestion;
    throw refuse(`Unknown option ${quoteValue(name)} of ${of}.${hint}`, listKnown());
  }
}

/**
 * Checks the options of a call, and copies them, so that the caller may reuse its object.
 *
 * @param own the options besides `signal` and `timeoutMs`
 * @throws ReeveError `invalid_argument`
 */
export function takeOptions<T extends object>(
  given: T | undefined,
  of: string,
  own: readonly (keyof T & string)[] = [],
): T {
  if (given === undefined) return {} as T;
  requireKnownOptions(given, { of, known: [...own, ...CALL_OPTIONS] });
  // A signal may be a polyfill, which looks like data.
  return 'signal' in given
    ? { ...copyArgument({ ...given, signal: undefined }), signal: given.signal }
    : copyArgument(given);
}
