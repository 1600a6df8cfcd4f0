/** Fleets: which workers are to run where, how one release follows another, and how that is stored. */
export { describeTooFewAttempts, sumAttempts, toPublishedAttempts } from './attempt-counts.ts';
export * from './codec.ts';
export { type Demand, desiredCount, isScaledToZero } from './desired-count.ts';
export * from './drained-hosts.ts';
export * from './fleet.ts';
export type { Workload } from './fleet-view.ts';
export * from './paths.ts';
export { findPinnedRevisions } from './pinned-revisions.ts';
export { findReleaseName, fits, workerLabels, workerOffers } from './placement.ts';
export { type FleetSteps, type FleetWorld, planHosts, specKey } from './plan-hosts.ts';
export { awaitsCheck, describeRefusal } from './release-check.ts';
export {
  findRollbackTarget,
  listNeededRevisions,
  withAutomaticRollback,
  withRevision,
  withScale,
} from './revisions.ts';
export * from './rollout-progress.ts';
export { findRevision, hasLatestKind, workerKind } from './worker-kind.ts';
