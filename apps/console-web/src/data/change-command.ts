import { parseTime } from '@reeve/console/moment';
import { TIME_NAMES } from '../components/time/time-names.ts';
import type { Filter } from './address.ts';
import { shellWord } from './shell-word.ts';

type Value = string | number | boolean | undefined;

const TAG = 'tag.';

/** Builds a command line. The fields of a request become flags: `{ perSecond: 5, keep: true }` is `--per-second 5 --keep`. */
export function toCommand(words: readonly string[], ...fields: readonly object[]): string {
  const flags = fields
    .flatMap(Object.entries)
    .flatMap(([name, values]: [string, Value | Value[]]) => [values].flat().flatMap((value) => toFlag(name, value)));
  // A name that starts with a hyphen would be read as an option.
  const [command = '', ...names] = words;
  const line = names.some((name) => name.startsWith('-')) ? [...flags, '--', ...names] : [...names, ...flags];
  return [`reeve ${command}`, ...line.map(shellWord)].join(' ');
}

function toFlag(name: string, value: Value): readonly string[] {
  if (value === undefined || value === false) return [];
  if (name.startsWith(TAG)) return ['--tag', `${name.slice(TAG.length)}=${value}`];
  const option = `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
  return value === true ? [option] : [option, String(value)];
}

/** Converts an API filter to the fields of a command. */
export function toFilterFields({ rootsOnly, ...filter }: Filter): object {
  const conditions = { ...filter, ...(rootsOnly !== undefined && { rootsOnly: true }) };
  return Object.keys(conditions).length === 0 ? { all: true } : conditions;
}

/**
 * Makes the times of a filter absolute. "2h ago" would select other tasks at the change than at its preview. URLs are
 * read as UTC and the CLI uses local time, so each time also gets a zone.
 */
export function fixTimes(filter: Filter, now: number): Filter {
  const fix = (name: string, value: Filter[string]) => {
    const span =
      TIME_NAMES.has(name) && typeof value === 'string' ? parseTime(value, { now, clocks: 'utc' }) : undefined;
    return span === undefined ? value : new Date(span.from).toISOString();
  };
  return Object.fromEntries(Object.entries(filter).map(([name, value]) => [name, fix(name, value)]));
}
