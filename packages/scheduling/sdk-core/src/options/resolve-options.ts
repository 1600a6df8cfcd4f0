import {
  DURATION_MS_MAX,
  findDurationAdvice,
  isNegativeDuration,
  nearest,
  parseMebibytes,
  toDurationMs,
  toTemporalText,
} from '@reeve/base';
import { invalid, isSubmitSignal, quoteValue } from '../submit/argument-checks.ts';
import { type AliasKind, CANONICAL_OPTIONS, isAlias, OPTION_ALIASES, OPTION_NAMES } from './option-names.ts';
import type { SubmitOptions, TaskOptionAliases } from './submit-options.ts';

export const WORK_FIELDS = { handler: ['handler', 'payload'], command: ['argv', 'shell', 'cwd', 'env'] } as const;

const CANONICAL: ReadonlySet<string> = new Set([...CANONICAL_OPTIONS, ...WORK_FIELDS.handler, ...WORK_FIELDS.command]);

/** What to use instead of the options of BullMQ and other systems. */
const FOREIGN_ADVICE: ReadonlyMap<string, string> = new Map([
  ['attempts', 'Use "retries", which does not count the first attempt.'],
  ['retry', 'Did you mean "retries"?'],
  ['jobId', 'Use "unique" to deduplicate by your own key, or "id" with newTaskId().'],
  ['idempotencyKey', 'Use "unique" to deduplicate by your own key, or "id" with newTaskId().'],
  ['deduplication', 'Use "unique", or "debounce".'],
  ['removeOnComplete', 'Use "retain", such as retain: { succeeded: 0 }.'],
  ['removeOnFail', 'Use "retain", such as retain: { failed: 0 }.'],
  ['lifo', 'Use "priority".'],
  ['parent', 'Submit the child from the handler of its parent, or use a workflow.'],
]);

/**
 * Replaces aliases with the canonical options.
 *
 * @throws ReeveError `invalid_task` for an unknown option, an invalid alias, and two spellings of an option that disagree
 */
export function resolveOptions<T extends SubmitOptions>(options: T): Omit<T, keyof TaskOptionAliases> {
  let resolved: Record<string, unknown> | undefined;
  for (const name in options) {
    const value = normalize(name, options[name]);
    if (value !== options[name]) {
      resolved ??= { ...options } as Record<string, unknown>;
      resolved[name] = value;
    }
    if (CANONICAL.has(name) || value === undefined) continue;
    if (name === 'signal' && isSubmitSignal(value))
      throw invalid(
        'Only reeve.submit() sends a signal with a task.',
        'Submit each task that has a `signal` by itself.',
      );
    if (!isAlias(name))
      throw invalid(
        `Unknown task option ${quoteValue(name)}. ${suggestOption(name, OPTION_NAMES)}`.trim(),
        `The options are ${OPTION_NAMES.join(', ')}.`,
      );
    resolved ??= { ...options } as Record<string, unknown>;
    delete resolved[name];
    const { of, kind } = OPTION_ALIASES[name];
    if (name === 'backoff' && typeof toTemporalText(value) === 'object')
      throw invalid(
        '"backoff" must be a duration, not an object.',
        "Give the first delay, such as '2s'; it doubles each time.",
      );
    const converted = convert(kind, value, name);
    if ((resolved[of] ?? converted) !== converted)
      throw invalid(`A task cannot have both "${name}" and "${of}".`, 'They are the same option. Remove one of them.');
    resolved[of] = converted;
  }
  return (resolved ?? options) as Omit<T, keyof TaskOptionAliases>;
}

/** Converts computed values to their stored form: fractions of milliseconds, a delay that is over, a tenant's numeric id. */
function normalize(name: string, value: unknown): unknown {
  if ((name === 'delay' || name === 'delayMs') && isNegativeDuration(value)) return 0;
  if (typeof value !== 'number') return name === 'delay' && isNegativeDuration(toTemporalText(value)) ? 0 : value;
  if (name === 'fairnessKey') return Number.isSafeInteger(value) ? `${value}` : value;
  return value > 0 && (name.endsWith('Ms') || name === 'runAt') ? Math.ceil(value) : value;
}

/** A sentence that names the option that was probably meant; empty when none is close. */
export function suggestOption(name: string, known: readonly string[]): string {
  const similar = nearest(name.slice(0, 200), known);
  return FOREIGN_ADVICE.get(name) ?? (similar === undefined ? '' : `Did you mean "${similar}"?`);
}

/** Converts a duration to whole milliseconds. @throws ReeveError `invalid_task` */
export function parseDurationOption(value: unknown, name: string): number {
  const ms = toDurationMs(value);
  if (ms !== undefined && ms >= 0 && ms <= DURATION_MS_MAX) return Math.ceil(ms);
  throw invalid(
    `Invalid ${name} ${quoteValue(value)}.`,
    findDurationAdvice(value) ??
      "Use a duration of at most ten years, such as '30s', '5m' or '1h30m', or milliseconds.",
  );
}

function convert(kind: AliasKind, value: unknown, name: string): unknown {
  if (kind === 'duration') return parseDurationOption(value, name);
  if (kind === 'once') {
    if (typeof value === 'boolean') return value ? 'once' : 'repeatable';
    throw invalid(`Invalid ${name} ${quoteValue(value)}.`, 'Use true or false.');
  }
  const mebibytes = typeof value === 'string' ? parseMebibytes(value) : value;
  if (typeof mebibytes === 'number') return mebibytes;
  throw invalid(`Invalid ${name} ${quoteValue(value)}.`, "Use a size such as '512M' or '2G', or a number of MiB.");
}
