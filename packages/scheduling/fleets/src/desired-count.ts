import type { FleetSpec, FleetState } from './fleet.ts';

/** The load on a fleet. */
export interface Demand {
  /** Tasks that could start if a slot were free. Excludes delayed tasks and those blocked by a limit. */
  readonly startable: number;
  /** Busy slots. */
  readonly busy: number;
  /** The average task duration. */
  readonly runMs: number;
}

/** How long load must stay low before scaling down. */
const SCALE_DOWN_DELAY_MS = 5 * 60_000;

/**
 * Computes the worker count of an autoscaled fleet. Scales up immediately, at most doubling per step. Scales down one
 * worker per step, after five minutes of low load.
 */
export function desiredCount(
  { scale, slots, count }: FleetSpec,
  state: FleetState,
  { demand, now }: { readonly demand: Demand; readonly now: number },
): Pick<FleetState, 'count' | 'lowSince'> {
  if (scale === undefined) return {};
  const { startable, busy, runMs } = demand;
  const slotsNeeded = busy + (startable * runMs) / scale.clearWithinMs;
  const least = startable > 0 ? 1 : 0;
  const clamp = (wanted: number) => Math.min(scale.max, Math.max(scale.min, wanted));
  const wanted = clamp(Math.max(least, Math.ceil(slotsNeeded / slots)));
  const before = clamp(state.count ?? count);
  if (wanted === before) return { count: before };
  if (wanted > before) return { count: Math.min(wanted, Math.max(1, 2 * before)) };
  const lowSince = state.lowSince ?? now;
  return now - lowSince < SCALE_DOWN_DELAY_MS ? { count: before, lowSince } : { count: before - 1, lowSince };
}

/** Whether an autoscaled fleet is currently scaled to zero. */
export function isScaledToZero({ scale, count }: FleetSpec, state: FleetState): boolean {
  return scale?.min === 0 && scale.max > 0 && (state.count ?? count) === 0;
}
