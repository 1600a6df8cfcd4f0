import { isRelativeTime, parseTime } from '@reeve/console/moment';
import type { RetryFlags } from '@reeve/sdk';
import type { Filter } from '../../data/address.ts';
import { TIME_NAMES } from '../../data/time-names.ts';
import { shellWord } from './shell-word.ts';

/** A bulk change in the format of the API request body. */
interface BulkChange extends RetryFlags {
  readonly do: 'retry' | 'cancel' | 'move' | 'delete';
  readonly filter: Filter;
  readonly to?: string;
  readonly once?: 'too';
  readonly perSecond?: number;
}

const TAG = 'tag.';

/** Builds the equivalent CLI command, which asks for confirmation when run. */
export function changeCommand(change: BulkChange): string {
  const { do: what, filter, to, once, perSecond } = change;
  const conditions = Object.entries(filter).flatMap(([name, values]) =>
    [values].flat().map((value) => toFlag(name, value)),
  );
  return [
    `reeve tasks ${what}`,
    ...(conditions.length === 0 ? ['--all'] : conditions),
    ...(to === undefined ? [] : [`--to ${shellWord(to)}`]),
    ...(once === undefined ? [] : ['--include-once']),
    ...toRetryFlags(change),
    ...(perSecond === undefined ? [] : [`--per-second ${perSecond}`]),
  ].join(' ');
}

export function toRetryFlags({ keep, repeatCaught, from, fromRelease, fresh, force }: RetryFlags): readonly string[] {
  return [
    keep && '--keep',
    repeatCaught && '--repeat-caught',
    fresh && '--fresh',
    from !== undefined && `--from ${shellWord(from)}`,
    fromRelease !== undefined && `--from-release ${shellWord(fromRelease)}`,
    force && '--force',
  ].filter((flag) => typeof flag === 'string');
}

/** Converts an API filter to a flag: `finishedSince` becomes `--finished-since`. */
function toFlag(name: string, value: string): string {
  if (name === 'rootsOnly') return '--roots-only';
  if (name.startsWith(TAG)) return `--tag ${shellWord(`${name.slice(TAG.length)}=${value}`)}`;
  const option = name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  return `--${option} ${shellWord(TIME_NAMES.has(name) ? toAbsoluteTime(value) : value)}`;
}

/** URLs are read as UTC and the CLI uses local time, so an absolute time needs an explicit zone. */
function toAbsoluteTime(value: string): string {
  const span = isRelativeTime(value) ? undefined : parseTime(value, { now: Date.now(), clocks: 'utc' });
  return span === undefined ? value : new Date(span.from).toISOString();
}
