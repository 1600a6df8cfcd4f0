import { Gauge } from '@prometheus-io/client';
import type { Logger } from '@reeve/base';
import type { RunningWorker, WorkerReport } from '../worker/running-worker.ts';
import type { AttemptReport } from '../worker/worker-options.ts';
import { AttemptMetrics } from './attempt-metrics.ts';
import { BoundedLabels } from './bounded-labels.ts';
import { ReeveRegistry } from './reeve-registry.ts';

export class WorkerMetrics {
  readonly registry = new ReeveRegistry();
  protected readonly labels: BoundedLabels;
  readonly #attempts: AttemptMetrics;

  constructor({ logger, namespace }: { readonly logger: Logger; readonly namespace: string }) {
    this.labels = new BoundedLabels(logger);
    this.#attempts = new AttemptMetrics(this.registry, { labels: this.labels, namespace });
  }

  /** Counts an attempt whose result was recorded. */
  count(attempt: AttemptReport): void {
    this.#attempts.count(attempt);
  }

  /** Adds gauges that read from this worker. */
  watch(worker: RunningWorker): void {
    const gauge = (name: string, help: string, value: (report: WorkerReport) => number) => {
      new Gauge({
        name,
        help,
        registers: [this.registry],
        collect() {
          this.set(value(worker.report()));
        },
      });
    };
    gauge('reeve_worker_slots', 'Maximum number of concurrent attempts', ({ slots }) => slots);
    gauge('reeve_worker_attempts_running', 'Running attempts', ({ running }) => running);
    gauge('reeve_worker_tasks_waiting', 'Tasks assigned to the worker and not yet started', ({ waiting }) => waiting);
  }
}
