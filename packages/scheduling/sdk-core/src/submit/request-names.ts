import { BLANKS_ADVICE, hasStrayBlank, type RateTarget } from '@reeve/tasks';
import { invalid, invalidArgument, quoteValue } from './argument-checks.ts';
import type { HandlerRequest, TaskRequest } from './task-request.ts';

/**
 * Refuses a new task with a stray blank in a name, which would wait for ever or escape its limit or its duplicate. The
 * step of a stored run is not new.
 *
 * @throws ReeveError `invalid_task`
 */
export function requireTrimmedNames(request: TaskRequest): void {
  const { handler, keys, on, unique, debounce } = (request ?? {}) as HandlerRequest;
  requireTrimmed(handler, 'handler name');
  requireTrimmed(typeof unique === 'string' ? unique : unique?.key, 'deduplication key');
  requireTrimmed(debounce?.key, 'debounce key');
  if (Array.isArray(keys))
    for (const key of keys) requireTrimmed(String(key).replace(/^[^:]*:/, ''), 'value of the concurrency key');
  if (on !== undefined) for (const text of Object.entries({ ...on }).flat()) requireTrimmed(text, 'label');
}

/** Refuses a new limit that no new task could match, or that was meant for a whole family. @throws ReeveError `invalid_argument` */
export function requireIntendedTarget({ kind, name }: RateTarget): void {
  const family = kind === 'key' ? /^([^:]*):\*$/.exec(name)?.[1] : undefined;
  if (family !== undefined)
    throw invalidArgument(`The key ${quoteValue(name)} would match no other key, because "*" is not a wildcard.`, {
      advice: `Use the family ${quoteValue(family)}, which applies to each of its keys.`,
    });
  if (!hasStrayBlank(kind === 'key' ? name.replace(/^[^:]*:/, '') : name)) return;
  const what = kind === 'key' ? 'value of the key' : `${kind} name`;
  throw invalidArgument(`The ${what} ${quoteValue(name)} starts or ends with a blank.`, { advice: BLANKS_ADVICE });
}

function requireTrimmed(name: unknown, what: string): void {
  if (hasStrayBlank(name)) throw invalid(`The ${what} ${quoteValue(name)} starts or ends with a blank.`, BLANKS_ADVICE);
}
