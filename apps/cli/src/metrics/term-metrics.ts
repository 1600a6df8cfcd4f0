import { type BoundedLabels, finishedCounter } from '@reeve/execution/metrics';
import type { MasterCount, RunningMaster, TermSurvey } from '@reeve/master';
import { Counter, Gauge, type Registry } from 'prom-client';

type QueueOf = TermSurvey['queues'][number];
type FleetOf = TermSurvey['fleets'][number];

/** What primaries tell of tasks, by namespace: of each one that leads there, and of nobody else. */
export class TermMetrics {
  readonly #labels: BoundedLabels;
  readonly #finished: ReturnType<typeof finishedCounter>;
  readonly #submitted: Counter<'namespace' | 'queue'>;
  readonly #ticks: Counter<'namespace' | 'result'>;
  readonly #tasks: Gauge<'namespace' | 'queue' | 'state'>;
  readonly #oldest: Gauge<'namespace' | 'queue'>;
  readonly #blocked: Gauge<'namespace' | 'queue' | 'reason'>;
  readonly #workers: Gauge<'namespace' | 'fleet' | 'state'>;
  readonly #slots: Gauge<'namespace' | 'fleet' | 'state'>;

  constructor(registry: Registry, labels: BoundedLabels) {
    const registers = [registry];
    const named = <L extends string>(name: string, help: string, ...more: readonly L[]) => {
      return { name, help, labelNames: ['namespace' as const, ...more], registers };
    };
    this.#labels = labels;
    this.#finished = finishedCounter(registry);
    this.#submitted = new Counter(named('reeve_tasks_submitted_total', 'Tasks that were submitted', 'queue'));
    this.#ticks = new Counter(
      named('reeve_schedule_ticks_total', 'What became of the ticks of all schedules', 'result'),
    );
    this.#tasks = new Gauge(named('reeve_tasks', 'Unfinished tasks', 'queue', 'state'));
    this.#oldest = new Gauge(
      named('reeve_queue_oldest_ready_seconds', 'How long ago the oldest ready task could have started', 'queue'),
    );
    this.#blocked = new Gauge(
      named('reeve_tasks_blocked', 'Tasks that could start, and do not for this reason', 'queue', 'reason'),
    );
    this.#workers = new Gauge(named('reeve_workers', 'Workers that live', 'fleet', 'state'));
    this.#slots = new Gauge(named('reeve_slots', 'Slots of these workers', 'fleet', 'state'));
  }

  /** Counts what the master has done as a primary. */
  count(count: MasterCount): void {
    const { namespace } = count;
    if (count.kind === 'ticks') return this.#ticks.inc({ namespace, result: count.result }, count.count);
    const queue = this.#labels.of('queue', count.queue);
    if (count.kind === 'submitted') return this.#submitted.inc({ namespace, queue }, count.count);
    const handler = this.#labels.of('handler', count.handler);
    this.#finished.inc({ namespace, queue, handler, outcome: count.outcome });
  }

  /** Takes the present figures: all of one moment. */
  refresh(master: RunningMaster): void {
    for (const gauge of [this.#tasks, this.#oldest, this.#blocked, this.#workers, this.#slots]) gauge.reset();
    for (const [namespace, { queues, fleets, now }] of master.surveys()) {
      for (const queue of queues) this.#showQueue(namespace, queue);
      this.#showAges(namespace, queues, now);
      for (const fleet of fleets) this.#showFleet(namespace, fleet);
    }
  }

  #showQueue(namespace: string, survey: QueueOf): void {
    const labels = { namespace, queue: this.#labels.of('queue', survey.queue) };
    for (const state of ['ready', 'delayed', 'held', 'running'] as const)
      this.#tasks.inc({ ...labels, state }, survey[state]);
    for (const [reason, tasks] of survey.blocked) this.#blocked.inc({ ...labels, reason }, tasks);
  }

  /** Of queues that are one in metrics, that of the latest. */
  #showAges(namespace: string, queues: readonly QueueOf[], now: number): void {
    const since = new Map<string, number>();
    for (const { queue: name, readySince = now } of queues) {
      const queue = this.#labels.of('queue', name);
      since.set(queue, Math.min(since.get(queue) ?? now, readySince));
    }
    for (const [queue, at] of since) this.#oldest.set({ namespace, queue }, (now - at) / 1_000);
  }

  #showFleet(namespace: string, { fleet: name, workers, slots }: FleetOf): void {
    const labels = { namespace, fleet: this.#labels.of('fleet', name) };
    for (const [state, count] of Object.entries(workers)) this.#workers.inc({ ...labels, state }, count);
    for (const [state, count] of Object.entries(slots)) this.#slots.inc({ ...labels, state }, count);
  }
}
