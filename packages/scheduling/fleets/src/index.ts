/** Fleets: which workers are to run where, how one release follows another, and how that is stored. */
export * from './codec.ts';
export { type Demand, desiredCount, isScaledToZero } from './desired-count.ts';
export * from './drained-hosts.ts';
export * from './fleet.ts';
export * from './paths.ts';
export { fits, workerLabels, workerOffers } from './placement.ts';
export { FIRST_ATTEMPTS } from './plan-fleet.ts';
export { type FleetSteps, type FleetWorld, planHosts, specKey } from './plan-hosts.ts';
export { findRollbackTarget, withAutomaticRollback, withRevision, withScale } from './revisions.ts';
export * from './rollout-progress.ts';
export { findRevision, workerKind } from './worker-kind.ts';
