import type { FleetSpec, FleetState } from './fleet.ts';

/** What waits for the workers of a fleet, and what they do. */
export interface Demand {
  /** Tasks that would start if a worker had room: none that is delayed, limited or waits for a key. */
  readonly startable: number;
  /** Slots in which something runs. */
  readonly busy: number;
  /** How long a task runs on average, milliseconds. */
  readonly runMs: number;
}

/** Fewer workers only after so long with less to do. */
const LOW_MS = 5 * 60_000;

/**
 * How many workers a fleet with a `scale` is to have: at once more, at most twice as many at a time; fewer one by one, after
 * five minutes with less to do.
 */
export function howMany(
  { scale, slots, count }: FleetSpec,
  state: FleetState,
  { demand, now }: { readonly demand: Demand; readonly now: number },
): Pick<FleetState, 'count' | 'lowSince'> {
  if (scale === undefined) return {};
  const { startable, busy, runMs } = demand;
  const places = busy + (startable * runMs) / scale.clearWithinMs;
  const least = startable > 0 ? 1 : 0;
  const within = (wanted: number) => Math.min(scale.max, Math.max(scale.min, wanted));
  const wanted = within(Math.max(least, Math.ceil(places / slots)));
  const before = within(state.count ?? count);
  if (wanted === before) return { count: before };
  if (wanted > before) return { count: Math.min(wanted, Math.max(1, 2 * before)) };
  const lowSince = state.lowSince ?? now;
  return now - lowSince < LOW_MS ? { count: before, lowSince } : { count: before - 1, lowSince };
}

/** Whether a fleet has no worker because nothing waited for one. */
export function isAsleep({ scale, count }: FleetSpec, state: FleetState): boolean {
  return scale?.min === 0 && scale.max > 0 && (state.count ?? count) === 0;
}
