import { nearest } from '@reeve/base';
import { quoteValue } from '../submit/argument-checks.ts';
import { emitWarning } from './emit-warning.ts';

/** Bounds the memory of a process that passes ever new names. */
const WARNINGS_MAX = 100;
const warned = new Set<string>();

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

/** Emits a process warning, once per message. */
export function warnOnce(message: string, code = 'REEVE_OPTION_IGNORED'): void {
  if (warned.has(message) || warned.size === WARNINGS_MAX) return;
  warned.add(message);
  emitWarning(message.trim(), code);
}

export interface KnownOptions {
  /** The function that takes the options, such as `connect()`. */
  readonly of: string;
  readonly known: readonly string[];
  /** The option under which task options belong, with their names. */
  readonly nested?: { readonly under: string; readonly names: readonly string[] };
}

/** Warns about each unknown option. It is not an error, because released applications may pass one. */
export function warnUnknownOptions(options: object, { of, known, nested }: KnownOptions): void {
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || known.includes(name)) continue;
    const meant = BULLMQ_NAMES[of]?.get(name) ?? nearest(name.slice(0, 200), known);
    const suggestion = meant === undefined ? '' : `Did you mean "${meant}"?`;
    const advice = nested?.names.includes(name) ? `Move it under "${nested.under}".` : suggestion;
    warnOnce(`Unknown option ${quoteValue(name)} of ${of} is ignored. ${advice}`);
  }
}
