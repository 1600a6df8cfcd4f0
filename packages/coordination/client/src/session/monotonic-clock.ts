import { uptime } from 'node:os';
import type { Clock } from '@reeve/base';

/** Three system clocks, all in milliseconds. */
export interface TimeSources {
  /** Monotonic, but stops while the machine is suspended (`CLOCK_MONOTONIC` on Linux). */
  awake(): number;
  /** Time since boot, including suspension. Accurate to about a second, and slow to read. */
  sinceBoot(): number;
  /** The wall clock, which can be set to any value. */
  wall(): number;
}

/** Drift between the wall clock and the monotonic clock that triggers a check for suspension. */
const DRIFT_MS_MAX = 50;
/** Shorter suspensions are within the measurement error of the uptime. */
const SLEEP_MS_MIN = 1_000;

/**
 * Creates a monotonic clock that keeps counting while the machine is suspended, because sessions and leases on other
 * machines keep expiring during that time.
 */
export function suspendAwareClock(sources: TimeSources): Clock {
  const bootedAt = sources.awake() - sources.sinceBoot();
  let asleepMs = 0;
  let aheadMs = sources.wall() - sources.awake();
  return {
    now: () => {
      const awakeMs = sources.awake();
      const nowAheadMs = sources.wall() - awakeMs;
      // Either the wall clock was set, or the machine was suspended.
      if (Math.abs(nowAheadMs - aheadMs) > DRIFT_MS_MAX) {
        aheadMs = nowAheadMs;
        const sleptMs = sources.sinceBoot() + bootedAt - awakeMs;
        if (sleptMs - asleepMs >= SLEEP_MS_MIN) asleepMs = sleptMs;
      }
      return awakeMs + asleepMs;
    },
  };
}

/** Monotonic milliseconds since the epoch: the wall clock at process start plus the elapsed time. */
export const monotonicClock: Clock = suspendAwareClock({
  awake: () => performance.timeOrigin + performance.now(),
  sinceBoot: () => uptime() * 1_000,
  wall: () => Date.now(),
});
