import { Counter, Gauge, type Registry } from '@prometheus-io/client';
import { type BoundedLabels, finishedCounter } from '@reeve/execution/metrics';
import type { MasterCount, RunningMaster, TermSurvey } from '@reeve/master';
import { TenantMetrics } from './tenant-metrics.ts';
import { TermHealthMetrics } from './term-health-metrics.ts';

type QueueSurvey = TermSurvey['queues'][number];
type FleetSurvey = TermSurvey['fleets'][number];

/** Task metrics per namespace. Only the primary of a namespace exports them. */
export class TermMetrics {
  readonly #labels: BoundedLabels;
  readonly #finished: ReturnType<typeof finishedCounter>;
  readonly #submitted: Counter<'namespace' | 'queue'>;
  readonly #overdue: Counter<'namespace' | 'queue'>;
  readonly #ticks: Counter<'namespace' | 'result'>;
  readonly #tasks: Gauge<'namespace' | 'queue' | 'state'>;
  readonly #oldest: Gauge<'namespace' | 'queue'>;
  readonly #needed: Gauge<'namespace' | 'queue'>;
  readonly #blocked: Gauge<'namespace' | 'queue' | 'reason'>;
  readonly #workers: Gauge<'namespace' | 'fleet' | 'state'>;
  readonly #slots: Gauge<'namespace' | 'fleet' | 'state'>;
  readonly #resources: Gauge<'namespace' | 'fleet' | 'resource' | 'state'>;
  readonly #pinned: Gauge<'namespace' | 'release'>;
  readonly #tenants: TenantMetrics;
  readonly #health: TermHealthMetrics;

  constructor(registry: Registry, labels: BoundedLabels) {
    const registers = [registry];
    const named = <L extends string>(name: string, help: string, ...more: readonly L[]) => {
      return { name, help, labelNames: ['namespace' as const, ...more], registers };
    };
    this.#labels = labels;
    this.#tenants = new TenantMetrics(registry, labels);
    this.#health = new TermHealthMetrics(registry);
    this.#finished = finishedCounter(registry);
    this.#submitted = new Counter(named('reeve_tasks_submitted_total', 'Tasks submitted', 'queue'));
    this.#overdue = new Counter(
      named(
        'reeve_tasks_deadline_exceeded_total',
        'Tasks cancelled because they passed their overall deadline',
        'queue',
      ),
    );
    this.#ticks = new Counter(named('reeve_schedule_ticks_total', 'Schedule ticks, by result', 'result'));
    this.#tasks = new Gauge(
      named('reeve_tasks', 'Unfinished tasks by state: ready, delayed, held or running', 'queue', 'state'),
    );
    this.#oldest = new Gauge(
      named('reeve_queue_oldest_ready_seconds', 'Seconds since the oldest ready task became due', 'queue'),
    );
    this.#blocked = new Gauge(
      named('reeve_tasks_blocked', 'Due tasks that cannot start, by reason', 'queue', 'reason'),
    );
    this.#needed = new Gauge(
      named('reeve_queue_slots_needed', 'Tasks that run or wait only for a worker. A batch counts once.', 'queue'),
    );
    this.#pinned = new Gauge(named('reeve_pinned_tasks', 'Unfinished tasks that are pinned to a release', 'release'));
    this.#workers = new Gauge(named('reeve_workers', 'Connected workers, by state', 'fleet', 'state'));
    this.#resources = new Gauge(
      named(
        'reeve_resources',
        'Counted resources of connected workers: used or free. Sizes are in MiB.',
        'fleet',
        'resource',
        'state',
      ),
    );
    this.#slots = new Gauge(named('reeve_slots', 'Task slots of connected workers, by state', 'fleet', 'state'));
  }

  /** Counts an action of the primary. */
  count(count: MasterCount): void {
    const { namespace } = count;
    this.#health.count(count);
    if (count.kind === 'ticks') return this.#ticks.inc({ namespace, result: count.result }, count.count);
    const queue = this.#labels.of('queue', count.queue);
    if (count.kind === 'submitted') return this.#submitted.inc({ namespace, queue }, count.count);
    if (count.kind === 'overdue') return this.#overdue.inc({ namespace, queue });
    const handler = this.#labels.of('handler', count.handler);
    this.#finished.inc({ namespace, queue, handler, outcome: count.outcome });
  }

  /** Updates all gauges from one consistent snapshot. */
  refresh(master: RunningMaster): void {
    for (const gauge of [this.#tasks, this.#oldest, this.#blocked, this.#workers, this.#slots, this.#resources])
      gauge.reset();
    this.#needed.reset();
    this.#pinned.reset();
    this.#tenants.reset();
    this.#health.reset();
    for (const [namespace, survey] of master.surveys()) {
      const { queues, tenants, fleets, releases, now } = survey;
      this.#health.show(namespace, survey);
      for (const queue of queues) this.#showQueue(namespace, queue);
      this.#tenants.show(namespace, tenants);
      this.#showAges(namespace, queues, now);
      for (const fleet of fleets) this.#showFleet(namespace, fleet);
      // Not bounded over time like other labels: a release that was reported as "other" would appear to be unneeded.
      for (const [release, tasks] of releases) this.#pinned.set({ namespace, release }, tasks);
    }
  }

  #showQueue(namespace: string, survey: QueueSurvey): void {
    const labels = { namespace, queue: this.#labels.of('queue', survey.queue) };
    for (const state of ['ready', 'delayed', 'held', 'running'] as const)
      this.#tasks.inc({ ...labels, state }, survey[state]);
    this.#needed.inc(labels, survey.slotsNeeded);
    for (const [reason, tasks] of survey.blocked) this.#blocked.inc({ ...labels, reason }, tasks);
  }

  /** Queues that share a label report the age of their oldest task. */
  #showAges(namespace: string, queues: readonly QueueSurvey[], now: number): void {
    const since = new Map<string, number>();
    for (const { queue: name, readySince = now } of queues) {
      const queue = this.#labels.of('queue', name);
      since.set(queue, Math.min(since.get(queue) ?? now, readySince));
    }
    for (const [queue, at] of since) this.#oldest.set({ namespace, queue }, (now - at) / 1_000);
  }

  #showFleet(namespace: string, { fleet: name, workers, slots, resources }: FleetSurvey): void {
    const labels = { namespace, fleet: this.#labels.of('fleet', name) };
    for (const [state, count] of Object.entries(workers)) this.#workers.inc({ ...labels, state }, count);
    for (const [state, count] of Object.entries(slots)) this.#slots.inc({ ...labels, state }, count);
    for (const [name, amounts] of resources) {
      const resource = this.#labels.of('resource', name);
      for (const [state, amount] of Object.entries(amounts))
        this.#resources.inc({ ...labels, resource, state }, amount);
    }
  }
}
