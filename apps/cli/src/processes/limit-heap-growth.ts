import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { setInterval } from '@reeve/base/timers';
import { MEBIBYTE } from '@reeve/base/units';

const CHECK_MS = 1_000;
/** With less room than the young generation takes, nearly every collection would be a full one. */
const GARBAGE_BYTES = 96 * MEBIBYTE;
const PERCENT_MIN = 20;
/** The most that V8 itself chooses. */
const PERCENT_MAX = 300;
/** Rounds the setting, so that it seldom changes. */
const PERCENT_STEP = 20;

/**
 * By default V8 lets a heap grow to four times its live size, which is mostly a master's ready tasks or history's pending runs. This lets a small
 * heap do so, and a large one grow by a fifth.
 */
export function limitHeapGrowth(): void {
  let percent = 0;
  const adjust = (): void => {
    const old = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'old_space');
    const wanted = toGrowthPercent(old?.space_used_size ?? 0);
    if (wanted !== percent) setFlagsFromString(`--heap-growing-percent=${wanted}`);
    percent = wanted;
  };
  adjust();
  setInterval(adjust, CHECK_MS).unref();
}

/** How much an old generation of this size may grow before the next full collection. */
export function toGrowthPercent(usedBytes: number): number {
  const steps = Math.floor((100 * GARBAGE_BYTES) / usedBytes / PERCENT_STEP);
  return Math.min(PERCENT_MAX, Math.max(PERCENT_MIN, steps * PERCENT_STEP));
}
