import { axisTicks } from './time-axis.ts';

export interface Interval {
  readonly from: number;
  readonly to: number;
}

/** What the rows of a timeline need from its scale. */
export interface Activity {
  /** Times at which something ran. They are never cut. */
  readonly work: readonly Interval[];
  /** Other times at which a row starts or ends. */
  readonly marks: readonly number[];
}

/** A wait that is drawn shorter than it was. `start` and `end` are fractions of the axis. */
export interface Cut extends Interval {
  readonly start: number;
  readonly end: number;
}

/** Maps times to fractions of the axis. It is linear outside its cuts. */
export interface TimeScale extends Interval {
  readonly cuts: readonly Cut[];
  readonly sharePerMs: number;
}

const CUT_MS_MIN = 5_000;
const CUT_SHARE = 0.06;
const CUTS_SHARE_MAX = 0.3;
/** The room that a label needs. */
const LABEL_SHARE = 0.25;
const LABEL_START_MAX = 0.82;

function merge(intervals: readonly Interval[]): readonly Interval[] {
  const merged: { from: number; to: number }[] = [];
  for (const { from, to } of intervals.toSorted((a, b) => a.from - b.from)) {
    const last = merged.at(-1);
    if (last !== undefined && from <= last.to) last.to = Math.max(last.to, to);
    else merged.push({ from, to: Math.max(from, to) });
  }
  return merged;
}

function sumLengths(intervals: readonly Interval[]): number {
  return intervals.reduce((sum, { from, to }) => sum + to - from, 0);
}

/** Returns the time that at least one of the intervals covers. */
export function measureUnion(intervals: readonly Interval[]): number {
  return sumLengths(merge(intervals));
}

/**
 * Cuts the stretches in which nothing runs, starts or ends, if each takes at least 5 s and together they take
 * more than the rest of the axis. So the 300 short sleeps of a polling loop are cut too.
 */
export function buildScale({ from, to }: Interval, { work, marks }: Activity): TimeScale {
  const clamp = (time: number) => Math.min(to, Math.max(from, time));
  const points = [from, to, ...marks].map((time) => ({ from: time, to: time }));
  const busy = merge([...work, ...points].map((one) => ({ from: clamp(one.from), to: clamp(one.to) })));
  const gaps = busy.slice(1).map((next, at) => ({ from: (busy[at] as Interval).to, to: next.from }));
  const long = gaps.filter((gap) => gap.to - gap.from >= CUT_MS_MIN);
  const restMs = to - from - sumLengths(long);
  if (restMs <= 0 || sumLengths(long) <= restMs) return { from, to, cuts: [], sharePerMs: 1 / (to - from) };
  // A cut must not make a wait wider.
  const cutShare = Math.min(CUT_SHARE, CUTS_SHARE_MAX / long.length);
  const shortestMs = (restMs * cutShare) / (1 - CUTS_SHARE_MAX);
  const waits = long.filter((gap) => gap.to - gap.from > shortestMs);
  const sharePerMs = (1 - cutShare * waits.length) / (to - from - sumLengths(waits));
  let last = { to: from, end: 0 };
  const cuts = waits.map((wait) => {
    const start = last.end + (wait.from - last.to) * sharePerMs;
    const cut = { ...wait, start, end: start + cutShare };
    last = cut;
    return cut;
  });
  return { from, to, cuts, sharePerMs };
}

/** Returns the position of a time, from 0 to 1. */
export function locate({ from, cuts, sharePerMs }: TimeScale, time: number): number {
  const cut = cuts.findLast((one) => one.from <= time);
  if (cut !== undefined && time < cut.to)
    return cut.start + ((cut.end - cut.start) * (time - cut.from)) / (cut.to - cut.from);
  return Math.min(1, Math.max(0, (cut?.end ?? 0) + (time - (cut?.to ?? from)) * sharePerMs));
}

/** Returns the times to label, as offsets from the start: the ends of cuts, and round ones before the first cut. */
export function listTicks(scale: TimeScale): readonly number[] {
  const { from, to, cuts } = scale;
  const round = axisTicks((cuts[0]?.from ?? to) - from);
  if (cuts.length === 0) return round;
  const ticks = new Map<number, number>();
  for (const offset of [0, ...cuts.map((cut) => cut.to - from), ...round]) {
    const at = locate(scale, from + offset);
    if (at <= LABEL_START_MAX && [...ticks.values()].every((other) => Math.abs(at - other) >= LABEL_SHARE))
      ticks.set(offset, at);
  }
  return [...ticks.keys()].sort((a, b) => a - b);
}
