import { Counter, collectDefaultMetrics, Histogram } from '@prometheus-io/client';
import type { Health } from '@reeve/command/processes/parent';
import { WorkerMetrics } from '@reeve/execution/metrics';
import type { AttemptReport, RunningWorker, WorkerReport } from '@reeve/worker';
import type { ProcessMetrics } from './serve-metrics.ts';

const REASONS: Readonly<Record<Exclude<WorkerReport['state'], 'working'>, string>> = {
  away: 'not connected to a coordinator',
  failing: 'handler processes fail to start',
  stopping: 'stopping',
};

/** Tasks take from milliseconds to hours. */
const BUCKETS_SECONDS = [0.01, 0.05, 0.1, 0.5, 1, 5, 10, 30, 60, 300, 900, 3_600, 14_400];

/** The Prometheus metrics and health of a worker process. */
export class WorkerProcessMetrics extends WorkerMetrics implements ProcessMetrics {
  readonly #finished: Counter<'queue' | 'outcome'>;
  readonly #ran: Histogram<'queue' | 'result'>;
  readonly #waited: Histogram<'queue'>;
  #worker: RunningWorker | undefined;

  constructor(options: ConstructorParameters<typeof WorkerMetrics>[0]) {
    super(options);
    const registers = [this.registry];
    const buckets = BUCKETS_SECONDS;
    this.#finished = new Counter({
      name: 'reeve_worker_tasks_finished_total',
      help: 'Tasks finished by this worker, by outcome',
      labelNames: ['queue', 'outcome'],
      registers,
    });
    this.#ran = new Histogram({
      name: 'reeve_worker_attempt_duration_seconds',
      help: 'Duration of attempts in seconds, by result',
      labelNames: ['queue', 'result'],
      buckets,
      registers,
    });
    this.#waited = new Histogram({
      name: 'reeve_worker_task_wait_seconds',
      help: 'Seconds between a task becoming due and its first attempt',
      labelNames: ['queue'],
      buckets,
      registers,
    });
    collectDefaultMetrics({ register: this.registry });
  }

  override count(attempt: AttemptReport): void {
    super.count(attempt);
    const { result, outcome, ranMs, waitedMs } = attempt;
    const queue = this.labels.of('queue', attempt.queue);
    if (outcome !== undefined) this.#finished.inc({ queue, outcome });
    if (ranMs !== undefined) this.#ran.observe({ queue, result }, ranMs / 1_000);
    if (waitedMs !== undefined) this.#waited.observe({ queue }, waitedMs / 1_000);
  }

  override watch(worker: RunningWorker): void {
    super.watch(worker);
    this.#worker = worker;
  }

  health(): Health {
    const state = this.#worker?.report().state;
    if (state === 'working') return { status: 'ok' };
    return { status: 'unavailable', reason: state === undefined ? 'starting' : REASONS[state] };
  }
}
