import { Gauge, type Registry } from '@prometheus-io/client';
import type { BoundedLabels } from '@reeve/execution/metrics';
import type { TermSurvey } from '@reeve/master';

/** Task counts per fairness key. They are absent until a task has such a key. */
export class TenantMetrics {
  readonly #labels: BoundedLabels;
  readonly #tasks: Gauge<'namespace' | 'queue' | 'tenant' | 'state'>;

  constructor(registry: Registry, labels: BoundedLabels) {
    this.#labels = labels;
    this.#tasks = new Gauge({
      name: 'reeve_tenant_tasks',
      help: 'Tasks by fairness key and state: waiting (due) or running',
      labelNames: ['namespace', 'queue', 'tenant', 'state'],
      registers: [registry],
    });
  }

  reset(): void {
    this.#tasks.reset();
  }

  show(namespace: string, tenants: TermSurvey['tenants']): void {
    for (const { queue, fairnessKey, waiting, running } of tenants) {
      const tenant = fairnessKey === undefined ? '' : this.#labels.of('tenant', fairnessKey);
      const labels = { namespace, queue: this.#labels.of('queue', queue), tenant };
      this.#tasks.inc({ ...labels, state: 'waiting' }, waiting);
      this.#tasks.inc({ ...labels, state: 'running' }, running);
    }
  }
}
