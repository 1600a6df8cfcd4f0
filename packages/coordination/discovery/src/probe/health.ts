/** The health state of an instance. */
export interface Health {
  readonly state: 'unknown' | 'well' | 'unwell';
  /** Consecutive results that contradict the state. */
  readonly against: number;
}

/** The consecutive results needed to change the state. */
export interface Thresholds {
  readonly failuresToDown: number;
  readonly successesToUp: number;
}

/** The state before the first check. */
export const unprobed: Health = { state: 'unknown', against: 0 };

/** Applies a check result. The first result takes effect immediately. */
export function nextHealth(health: Health, result: 'passed' | 'failed', thresholds: Thresholds): Health {
  const observed = result === 'passed' ? 'well' : 'unwell';
  if (health.state === observed) return { state: observed, against: 0 };
  const needed = observed === 'well' ? thresholds.successesToUp : thresholds.failuresToDown;
  const against = health.against + 1;
  if (health.state === 'unknown' || against >= needed) return { state: observed, against: 0 };
  return { state: health.state, against };
}
