import type { Registry } from '@prometheus-io/client';
import { Counter, collectDefaultMetrics } from '@prometheus-io/client';
import type { Logger } from '@reeve/base';
import type { Health } from '@reeve/command/processes/parent';
import { BoundedLabels, ReeveRegistry } from '@reeve/execution/metrics';
import type { MasterCount, RunningMaster } from '@reeve/master';
import { watchBackups, watchCapacity, watchOutboxes } from './master-cluster-metrics.ts';
import { scrapedGauges } from './scraped-gauges.ts';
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
    watchNamespaces(this.registry, master);
    watchTerm(this.registry, master);
  }

  health(): Health {
    const role = this.#master?.report().role;
    if (role === undefined) return { status: 'unavailable', reason: 'starting' };
    return role === 'away' ? { status: 'unavailable', reason: 'not connected to a coordinator' } : { status: 'ok' };
  }
}

function watchNamespaces(registry: Registry, master: RunningMaster): void {
  const gauge = scrapedGauges(registry, async () => [
    [master.namespace, master.report()] as const,
    ...master.namespaces(),
  ]);
  const named = (name: string, help: string, ...labelNames: readonly string[]) => ({ name, help, labelNames });
  gauge(named('reeve_primary', '1 if this master is the primary of the namespace, otherwise 0', 'namespace'), (all) =>
    all.map(([namespace, { role }]) => [{ namespace }, Number(role === 'primary')]),
  );
  gauge(
    named(
      'reeve_master_namespaces',
      'Number of namespaces by the role of this master: primary, backup (standby) or away (disconnected)',
      'role',
    ),
    (all) => ['primary', 'backup', 'away'].map((role) => [{ role }, all.filter(([, one]) => one.role === role).length]),
  );
  gauge(
    named(
      'reeve_master_tasks_preloaded',
      'Waiting tasks that this master has read or indexed as a standby, in all namespaces',
    ),
    (all) => all.reduce((sum, [, { preloaded = 0 }]) => sum + preloaded, 0),
  );
  gauge(
    named('reeve_missing_history_processes', 'History processes that are expected, but not running', 'namespace'),
    (all) => all.map(([namespace, { missingHistory }]) => [{ namespace }, missingHistory]),
  );
  gauge(
    named('reeve_fleet_missing_workers', 'Desired fleet workers that no host has capacity for', 'namespace', 'fleet'),
    (all) =>
      all.flatMap(([namespace, { term }]) =>
        [...(term?.missingWorkers ?? [])].map(([fleet, missing]) => [{ namespace, fleet }, missing] as const),
      ),
  );
}

/** A standby exports only the first of these gauges. */
function watchTerm(registry: Registry, master: RunningMaster): void {
  const gauge = scrapedGauges(registry, async () => master.report());
  gauge({ name: 'reeve_master_primary', help: '1 if this master is the primary, otherwise 0' }, ({ role }) =>
    Number(role === 'primary'),
  );
  gauge({ name: 'reeve_master_epoch', help: 'Election epoch of this primary' }, ({ term }) => term?.epoch);
  gauge({ name: 'reeve_master_workers', help: 'Connected workers' }, ({ term }) => term?.workers);
  gauge({ name: 'reeve_master_slots', help: 'Total task slots of all workers' }, ({ term }) => term?.slots);
  gauge(
    { name: 'reeve_master_tasks_assigned', help: 'Tasks currently assigned to workers' },
    ({ term }) => term?.assigned,
  );
  gauge(
    { name: 'reeve_master_tasks_unread', help: 'Waiting tasks whose spec has not been read yet' },
    ({ term }) => term?.unread,
  );
  gauge({ name: 'reeve_master_tasks_kept', help: 'Finished tasks currently retained' }, ({ term }) => term?.finished);
  gauge(
    {
      name: 'reeve_master_tasks_waiting',
      help: 'Waiting tasks by state: ready, delayed, or limited by a concurrency limit',
      labelNames: ['queue', 'state'],
    },
    ({ term }) =>
      (term?.queues ?? []).flatMap(({ queue, ready, delayed, parked }) =>
        Object.entries({ ready, delayed, limited: parked }).map(([state, tasks]) => [{ queue, state }, tasks] as const),
      ),
  );
}
