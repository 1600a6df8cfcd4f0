import type { Logger } from '@reeve/base';
import { BoundedLabels } from '@reeve/execution/metrics';
import type { MasterCount, RunningMaster, TermReport } from '@reeve/master';
import { Counter, collectDefaultMetrics, Gauge, Registry } from 'prom-client';
import type { Health, ProcessMetrics } from './serve-metrics.ts';
import { TermMetrics } from './term-metrics.ts';

/** The figures of a master. */
export class MasterMetrics implements ProcessMetrics {
  readonly registry = new Registry();
  readonly #finished: Counter<'outcome'>;
  readonly #terms: TermMetrics;
  #master: RunningMaster | undefined;

  constructor(logger: Logger) {
    this.#terms = new TermMetrics(this.registry, new BoundedLabels(logger));
    this.#finished = new Counter({
      name: 'reeve_master_tasks_finished_total',
      help: 'Tasks that this master has ended, without a worker',
      labelNames: ['outcome'],
      registers: [this.registry],
    });
    collectDefaultMetrics({ register: this.registry });
  }

  /** Counts what the master has done as a primary. */
  count(count: MasterCount): void {
    if (count.kind === 'finished') this.#finished.inc({ outcome: count.outcome });
    this.#terms.count(count);
  }

  refresh(): void {
    if (this.#master !== undefined) this.#terms.refresh(this.#master);
  }

  /** Tells of this master from now on. */
  watch(master: RunningMaster): void {
    this.#master = master;
    new Gauge({
      name: 'reeve_master_primary',
      help: '1 while this master is the primary',
      registers: [this.registry],
      collect() {
        this.set(master.report().role === 'primary' ? 1 : 0);
      },
    });
    new Gauge({
      name: 'reeve_primary',
      help: '1 in a namespace where this master is the primary',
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
      help: 'Namespaces in which this master is what `role` says',
      labelNames: ['role'],
      registers: [this.registry],
      collect() {
        const roles = [master.report(), ...master.namespaces().values()].map(({ role }) => role);
        for (const role of ['primary', 'backup', 'away'] as const) {
          this.set({ role }, roles.filter((one) => one === role).length);
        }
      },
    });
    this.#watchTerm(master);
    this.#watchQueues(master);
    new Gauge({
      name: 'reeve_fleet_missing_workers',
      help: 'Workers that a fleet wants and no host has room for',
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
    return role === 'away' ? { status: 'unavailable', reason: 'no session with a coordinator' } : { status: 'ok' };
  }

  /** What only a primary knows is not told by a backup. */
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
    gauge('reeve_master_epoch', 'The epoch in which this master is the primary', ({ epoch }) => epoch);
    gauge('reeve_master_workers', 'Workers', ({ workers }) => workers);
    gauge('reeve_master_slots', 'Slots of all workers', ({ slots }) => slots);
    gauge('reeve_master_tasks_assigned', 'Tasks that workers have', ({ assigned }) => assigned);
    gauge('reeve_master_tasks_unread', 'Waiting tasks whose queue is not known yet', ({ unread }) => unread);
    gauge('reeve_master_tasks_kept', 'Finished tasks that are kept', ({ finished }) => finished);
  }

  #watchQueues(master: RunningMaster): void {
    new Gauge({
      name: 'reeve_master_tasks_waiting',
      help: 'Waiting tasks: ready ones wait for a worker, delayed ones for their time, limited ones for a place under a key',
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
