import { isRelativeTime, parseTime, type Span } from '@reeve/console/moment';
import type { Filter } from '../../data/address.ts';
import { RequestError } from '../../data/api.ts';
import { type Condition, toFilter } from '../../data/search-syntax.ts';
import { zone } from '../text/format.ts';
import { TIME_NAMES } from './time-names.ts';

/** Parses a typed time in the page's time zone. @throws RequestError */
export function parseTypedTime(text: string): Span {
  const span = parseTime(text, { now: Date.now(), clocks: zone.value });
  if (span !== undefined) return span;
  throw new RequestError({ detail: `Invalid time "${text}". Use a format such as 02:47 or 2h ago.` });
}

/** Combines typed conditions, whose times are in the page's time zone. @throws RequestError */
export function toTypedFilter(conditions: readonly Condition[]): Filter {
  const result = toFilter(conditions.map(([name, value]) => [name, normalizeFilterValue(name, value)]));
  if ('problem' in result) throw new RequestError({ detail: result.problem });
  return result.filter;
}

/**
 * Normalizes a typed filter value for the URL. A time such as 02:47 becomes absolute, so that shared links stay valid.
 */
function normalizeFilterValue(name: string, value: string): string {
  if (!TIME_NAMES.has(name) || isRelativeTime(value)) return value;
  const span = parseTime(value, { now: Date.now(), clocks: zone.value });
  return span === undefined ? value : toUrlTime(span.from);
}

/** Formats a time for a URL, in UTC. */
export function toUrlTime(at: number): string {
  return new Date(at).toISOString().replace('.000', '');
}
