import type { CronExpression } from './cron-expression.ts';
import type { OffsetAt } from './time-zone.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
/** Longer than any daylight saving gap, and than the delay of a wall-clock time that falls into one. */
const SINCE_GAP_MS = 26 * HOUR_MS;

/**
 * Returns the first tick after an instant. An expression for all 24 hours fires whenever the wall clock matches: never
 * in a gap, and in both passes of a repeated hour. Any other expression fires once per matching wall-clock time: in the
 * first pass of a repeated hour, and delayed by the length of the gap if the clock skips it. An interval within some hours
 * also fires in the second pass.
 */
export function nextCronTick(cron: CronExpression, offsetAt: OffsetAt, after: number): number | undefined {
  if (cron.everyHour) return nextInstant(cron, offsetAt, after);
  const once = nextWallTime(cron, offsetAt, after);
  if (!cron.isInterval || once === undefined) return once;
  return Math.min(once, nextInstant(cron, offsetAt, after) ?? once);
}

function nextInstant(cron: CronExpression, offsetAt: OffsetAt, after: number): number | undefined {
  let from = after;
  for (;;) {
    const offset = offsetAt(from);
    const wall = cron.after(from + offset);
    if (wall === undefined) return undefined;
    const tick = wall - offset;
    const change = firstChange(offsetAt, from, tick);
    if (change === undefined) return tick;
    // The new wall-clock time may match immediately.
    const shown = change + offsetAt(change);
    if (cron.after(shown - 1) === shown) return change;
    from = change;
  }
}

/** Finds the first offset change in `(from, to]`, day by day and then by bisection. */
function firstChange(offsetAt: OffsetAt, from: number, to: number): number | undefined {
  const offset = offsetAt(from);
  for (let low = from; low < to; low += DAY_MS) {
    const high = Math.min(low + DAY_MS, to);
    if (offsetAt(high) !== offset) return changeWithin(offsetAt, low, high);
  }
  return undefined;
}

function changeWithin(offsetAt: OffsetAt, from: number, to: number): number {
  const offset = offsetAt(from);
  let [low, high] = [from, to];
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if (offsetAt(middle) === offset) low = middle;
    else high = middle;
  }
  return high;
}

function nextWallTime(cron: CronExpression, offsetAt: OffsetAt, after: number): number | undefined {
  const offset = offsetAt(after);
  // Wall-clock times that a recent gap skipped may still be due.
  const gap = Math.max(0, offset - offsetAt(after - SINCE_GAP_MS));
  let best: number | undefined;
  for (let wall = cron.after(after + offset - gap); wall !== undefined; wall = cron.after(wall)) {
    const { tick, isExact } = toInstant(wall, offsetAt);
    if (tick <= after) continue;
    best = best === undefined ? tick : Math.min(best, tick);
    if (isExact) return best;
  }
  return best;
}

/** Returns the first instant at which the clock shows this time, or would have shown it without a gap. */
export function toInstant(wall: number, offsetAt: OffsetAt): { readonly tick: number; readonly isExact: boolean } {
  const before = offsetAt(wall - DAY_MS);
  const first = wall - before;
  if (offsetAt(first) === before) return { tick: first, isExact: true };
  const after = offsetAt(wall + DAY_MS);
  const second = wall - after;
  return offsetAt(second) === after ? { tick: second, isExact: true } : { tick: first, isExact: false };
}
