const [SECOND, MINUTE, HOUR, DAY] = [1_000, 60_000, 3_600_000, 86_400_000];

/** Round distances between ticks, in ascending order. */
const STEPS = [
  ...[1, 2, 5, 10, 20, 50, 100, 200, 500],
  ...[1, 2, 5, 10, 15, 30].flatMap((count) => [count * SECOND, count * MINUTE]),
  ...[1, 2, 3, 6, 12].map((count) => count * HOUR),
  ...[1, 2, 5, 10, 20, 50, 100].map((count) => count * DAY),
].sort((a, b) => a - b);
const TICKS_MAX = 4;
/** A label starts at its tick, so the end of the axis has no room for one. */
const LABELLED_SHARE = 0.85;

/** Returns round offsets for the labels of an axis of this length, starting with 0. */
export function axisTicks(lengthMs: number): readonly number[] {
  const room = lengthMs * LABELLED_SHARE;
  const step = STEPS.find((one) => room / one < TICKS_MAX) ?? Math.ceil(room / (TICKS_MAX - 1) / DAY) * DAY;
  return Array.from({ length: Math.floor(room / step) + 1 }, (_, at) => at * step);
}
