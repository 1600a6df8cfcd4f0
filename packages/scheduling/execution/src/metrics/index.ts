/** Attempt metrics, under the same names in every process that finishes attempts. */
export { AttemptMetrics } from './attempt-metrics.ts';
export { BoundedLabels } from './bounded-labels.ts';
export { finishedCounter } from './finished-counter.ts';
export { ReeveRegistry } from './reeve-registry.ts';
export { WorkerMetrics } from './worker-metrics.ts';
