import { formatDuration } from '@reeve/base';
import type { Output } from '@reeve/command/output/output';
import { type Column, renderTable } from '@reeve/command/output/table';
import type { ScheduleReport } from '@reeve/sdk';

/** Returns a zone's UTC offset at an instant, in milliseconds. */
type OffsetAt = (instant: number) => number;

/** Formats an instant as local time: `Tue 2026-12-22 02:30`, with seconds if needed. */
export function formatLocalTime(
  at: number,
  offsetAt: OffsetAt,
  to: 'minutes' | 'seconds' = choosePrecision([at]),
): string {
  const wall = new Date(at + offsetAt(at));
  const [day] = wall.toUTCString().split(',');
  const text = wall.toISOString().replace('T', ' ');
  return `${day} ${text.slice(0, to === 'minutes' ? 16 : 19)}`;
}

/** Chooses one precision that shows all the times exactly. */
export function choosePrecision(moments: readonly number[]): 'minutes' | 'seconds' {
  return moments.every((at) => at % 60_000 === 0) ? 'minutes' : 'seconds';
}

/** Renders a table of times: in the schedule's zone, in UTC, and relative to now. */
export function renderTicks(
  ticks: readonly number[],
  { timeZone }: Pick<ScheduleReport, 'timeZone'>,
  { offsetAt, output, now }: { readonly offsetAt: OffsetAt; readonly output: Output; readonly now: number },
): string {
  const precision = choosePrecision(ticks);
  const utc: Column<number> = { head: 'UTC', text: (at) => formatLocalTime(at, () => 0, precision) };
  const own: Column<number> = { head: timeZone, text: (at) => formatLocalTime(at, offsetAt, precision) };
  const distance: Column<number> = {
    head: '',
    text: (at) => (at > now ? `in ${formatDuration(at - now)}` : `${formatDuration(now - at)} ago`),
  };
  return renderTable([...(timeZone === 'UTC' ? [] : [own]), utc, distance], ticks, output);
}
