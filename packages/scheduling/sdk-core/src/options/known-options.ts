import { copyArgument, findOptionsProblem, type OptionRules } from '@reeve/base';
import { ReeveError } from '../reeve-error.ts';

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

export interface KnownOptions extends Pick<OptionRules, 'of' | 'known'> {
  /** The option under which task options belong, with their names. */
  readonly nested?: { readonly under: string; readonly names: readonly string[] };
  /** Default: `invalid_argument`. */
  readonly code?: 'invalid_task' | 'invalid_schedule';
}

/** Refuses an unknown option, unless its value is undefined. @throws ReeveError */
export function requireKnownOptions(options: unknown, { of, known, nested, code }: KnownOptions): void {
  const findHint = (name: string) => {
    if (nested?.names.includes(name)) return `Move it under "${nested.under}".`;
    const meant = BULLMQ_NAMES[of]?.get(name);
    return meant && `Did you mean "${meant}"?`;
  };
  const problem = findOptionsProblem(options, { of, known, findHint });
  if (problem) throw new ReeveError({ code: code ?? 'invalid_argument', advice: problem.advice }, problem.message);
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
