import type { FairShares } from '../fairness/fair-shares.ts';

/** The tasks of one fairness key in one queue. */
export interface TenantSurvey {
  readonly queue: string;
  /** Undefined for the tasks without a fairness key. */
  readonly fairnessKey: string | undefined;
  /** Tasks that are due and not assigned. */
  readonly waiting: number;
  /** Tasks that hold a slot. */
  readonly running: number;
}

/** Lists the tenants with due or running tasks, largest first. Returns nothing unless one of them has a fairness key. */
export function surveyTenants(shares: FairShares): readonly TenantSurvey[] {
  const busy = [...shares.tenants()].filter(({ waiting, assigned }) => waiting + assigned > 0);
  if (busy.every(({ key }) => key === undefined)) return [];
  return busy
    .sort((a, b) => b.waiting + b.assigned - (a.waiting + a.assigned))
    .map(({ queue, key, waiting, assigned }) => ({ queue, fairnessKey: key, waiting, running: assigned }));
}
