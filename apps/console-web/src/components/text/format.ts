import { persistentStore, useStore } from '../../data/store.ts';

export { formatDuration as durationText } from '@reeve/base/units';

/** Whether times are shown in the browser's time zone or in UTC. */
export const zone = persistentStore<'local' | 'utc'>('zone', 'local');

/** Returns the `timeZone` option for the times of the page. */
export function useTimeZone(): 'UTC' | undefined {
  return useStore(zone) === 'utc' ? 'UTC' : undefined;
}

const exact = new Intl.NumberFormat('en');
const short = new Intl.NumberFormat('en', { notation: 'compact', maximumFractionDigits: 1 });
/** Numbers below this are not abbreviated. */
const EXACT_MAX = 100_000;

export function numberText(count: number): string {
  return exact.format(count);
}

export function shortNumber(count: number): string {
  return count < EXACT_MAX ? exact.format(count) : short.format(count);
}

/** `1 task`, `1,204 tasks`. */
export function countText(count: number, noun: string): string {
  return `${numberText(count)} ${noun}${count === 1 ? '' : 's'}`;
}

export function rateText(perSecond: number): string {
  if (perSecond === 0) return '0';
  if (perSecond < 0.05) return '<0.1';
  return perSecond < 10 ? perSecond.toFixed(1) : exact.format(Math.round(perSecond));
}

/** Formats a size in KiB or MiB. */
export function sizeText(bytes: number): string {
  const mebibytes = bytes / 1024 / 1024;
  return mebibytes < 1 ? `${exact.format(Math.ceil(bytes / 1024))} KiB` : `${exact.format(Math.round(mebibytes))} MiB`;
}

const DAY_MS = 24 * 3_600_000;

/** Formats a timestamp. The date is omitted when it is today. */
export function timeText(at: number, now: number, utc: 'local' | 'utc'): string {
  const timeZone = utc === 'utc' ? { timeZone: 'UTC' } : {};
  const time = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium', ...timeZone }).format(at);
  const day = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', ...timeZone });
  if (day.format(at) === day.format(now)) return time;
  const isNear = Math.abs(now - at) < 300 * DAY_MS;
  const date = isNear ? new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short', ...timeZone }) : day;
  return `${date.format(at)} ${time.slice(0, 5)}`;
}

/** Formats a time as `Mon 2026-12-14 02:30`, in the given time zone or the browser's. */
export function clockText(at: number, timeZone?: string): string {
  const where = timeZone === undefined ? {} : { timeZone };
  const timeStyle = at % 60_000 === 0 ? 'short' : 'medium';
  try {
    const day = new Intl.DateTimeFormat('en-GB', { weekday: 'short', ...where }).format(at);
    return `${day} ${new Intl.DateTimeFormat('sv-SE', { dateStyle: 'short', timeStyle, ...where }).format(at)}`;
  } catch {
    // An older browser may not know a renamed time zone.
    return `${clockText(at, 'UTC')} UTC`;
  }
}

/** A pause or a drain. */
interface Hold {
  readonly since: number;
  readonly until?: number | undefined;
  readonly by?: string | undefined;
  readonly reason?: string | undefined;
}

/** Describes a pause or drain, such as "Paused by ada since 14:02: disk full". */
export function holdText(what: string, { since, until, by, reason }: Hold): string {
  const format = (at: number) => timeText(at, Date.now(), zone.value);
  const who = by === undefined ? '' : ` by ${by}`;
  const end = until === undefined ? '' : ` until ${format(until)}`;
  return `${what}${who} since ${format(since)}${end}${reason === undefined ? '' : `: ${reason}`}`;
}

const WORKFLOW = 'workflow:';

/** Returns the workflow name of a workflow handler, or `undefined` for other handlers. */
export function workflowName(handler = ''): string | undefined {
  return handler.startsWith(WORKFLOW) ? handler.slice(WORKFLOW.length) : undefined;
}
