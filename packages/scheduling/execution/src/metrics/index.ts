/** Figures of attempts, for whoever serves metrics: the same names wherever an attempt ends. */
export { AttemptMetrics } from './attempt-metrics.ts';
export { BoundedLabels } from './bounded-labels.ts';
export { finishedCounter } from './finished-counter.ts';
export { WorkerMetrics } from './worker-metrics.ts';
