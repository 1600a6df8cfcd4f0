import { Counter, collectDefaultMetrics, Gauge } from '@prometheus-io/client';
import type { Logger } from '@reeve/base';
import type { Health } from '@reeve/command/processes/parent';
import { BoundedLabels, ReeveRegistry } from '@reeve/execution/metrics';
import type { MasterCount, RunningMaster, TermReport } from '@reeve/master';
import { watchBackups } from './master-backup-metrics.ts';
import { watchCapacity } from './master-capacity-metrics.ts';
import { watchOutboxes } from './master-outbox-metrics.ts';
import type { ProcessMetrics } from './serve-metrics.ts';
import { TermMetrics } from './term-metrics.ts';

/** The Prometheus metrics and health of a master. */
export class MasterMetrics implements ProcessMetrics {
  readonly registry = new ReeveRegistry();
  readonly #finished: Counter<'outcome'>;
  readonly #terms: TermMetrics;
  #master: RunningMaster | undefined;

  constructor(logger: Logger) {
    this.#terms = new TermMetrics(this.registry, new BoundedLabels(logger));
    this.#finished = new Counter({
      name: 'reeve_master_tasks_finished_total',
      help: 'Tasks finished by this master without a worker, by outcome',
      labelNames: ['outcome'],
      registers: [this.registry],
    });
    collectDefaultMetrics({ register: this.registry });
  }

  /** Counts an action of the primary. */
  count(count: MasterCount): void {
    if (count.kind === 'finished') this.#finished.inc({ outcome: count.outcome });
    this.#terms.count(count);
  }

  refresh(): void {
    if (this.#master !== undefined) this.#terms.refresh(this.#master);
  }

  /** Registers the gauges that read from this master. */
  watch(master: RunningMaster): void {
    this.#master = master;
    watchBackups(this.registry, master);
    watchCapacity(this.registry, master);
    watchOutboxes(this.registry, master);
    new Gauge({
      name: 'reeve_master_primary',
      help: '1 if this master is the primary, otherwise 0',
      registers: [this.registry],
      collect() {
        this.set(master.report().role === 'primary' ? 1 : 0);
      },
    });
    new Gauge({
      name: 'reeve_primary',
      help: '1 if this master is the primary of the namespace, otherwise 0',
      labelNames: ['namespace'],
      registers: [this.registry],
      collect() {
        this.reset();
        for (const [namespace, { role }] of [[master.namespace, master.report()] as const, ...master.namespaces()])
          this.set({ namespace }, role === 'primary' ? 1 : 0);
      },
    });
    new Gauge({
      name: 'reeve_master_namespaces',
      help: 'Number of namespaces by the role of this master: primary, backup (standby) or away (disconnected)',
      labelNames: ['role'],
      registers: [this.registry],
      collect() {
        const roles = [master.report(), ...master.namespaces().values()].map(({ role }) => role);
        for (const role of ['primary', 'backup', 'away'] as const) {
          this.set({ role }, roles.filter((one) => one === role).length);
        }
      },
    });
    this.#watchStandby(master);
    this.#watchTerm(master);
    this.#watchQueues(master);
    this.#watchHistory(master);
    new Gauge({
      name: 'reeve_fleet_missing_workers',
      help: 'Desired fleet workers that no host has capacity for',
      labelNames: ['namespace', 'fleet'],
      registers: [this.registry],
      collect() {
        this.reset();
        for (const [namespace, { term }] of [[master.namespace, master.report()] as const, ...master.namespaces()])
          for (const [fleet, missing] of term?.missingWorkers ?? []) this.set({ namespace, fleet }, missing);
      },
    });
  }

  health(): Health {
    const role = this.#master?.report().role;
    if (role === undefined) return { status: 'unavailable', reason: 'starting' };
    return role === 'away' ? { status: 'unavailable', reason: 'not connected to a coordinator' } : { status: 'ok' };
  }

  #watchHistory(master: RunningMaster): void {
    new Gauge({
      name: 'reeve_missing_history_processes',
      help: 'History processes that are expected, but not running',
      labelNames: ['namespace'],
      registers: [this.registry],
      collect() {
        this.reset();
        for (const [namespace, report] of [[master.namespace, master.report()] as const, ...master.namespaces()])
          if (report.missingHistory !== undefined) this.set({ namespace }, report.missingHistory);
      },
    });
  }

  #watchStandby(master: RunningMaster): void {
    new Gauge({
      name: 'reeve_master_tasks_preloaded',
      help: 'Waiting tasks that this master has read or indexed as a standby, in all namespaces',
      registers: [this.registry],
      collect() {
        const reports = [master.report(), ...master.namespaces().values()];
        this.set(reports.reduce((sum, { preloaded = 0 }) => sum + preloaded, 0));
      },
    });
  }

  /** A standby does not export these gauges. */
  #watchTerm(master: RunningMaster): void {
    const gauge = (name: string, help: string, value: (term: TermReport) => number) => {
      new Gauge({
        name,
        help,
        registers: [this.registry],
        collect() {
          const { term } = master.report();
          if (term === undefined) this.remove();
          else this.set(value(term));
        },
      });
    };
    gauge('reeve_master_epoch', 'Election epoch of this primary', ({ epoch }) => epoch);
    gauge('reeve_master_workers', 'Connected workers', ({ workers }) => workers);
    gauge('reeve_master_slots', 'Total task slots of all workers', ({ slots }) => slots);
    gauge('reeve_master_tasks_assigned', 'Tasks currently assigned to workers', ({ assigned }) => assigned);
    gauge('reeve_master_tasks_unread', 'Waiting tasks whose spec has not been read yet', ({ unread }) => unread);
    gauge('reeve_master_tasks_kept', 'Finished tasks currently retained', ({ finished }) => finished);
  }

  #watchQueues(master: RunningMaster): void {
    new Gauge({
      name: 'reeve_master_tasks_waiting',
      help: 'Waiting tasks by state: ready, delayed, or limited by a concurrency limit',
      labelNames: ['queue', 'state'],
      registers: [this.registry],
      collect() {
        this.reset();
        for (const { queue, ready, delayed, parked } of master.report().term?.queues ?? []) {
          this.set({ queue, state: 'ready' }, ready);
          this.set({ queue, state: 'delayed' }, delayed);
          this.set({ queue, state: 'limited' }, parked);
        }
      },
    });
  }
}
