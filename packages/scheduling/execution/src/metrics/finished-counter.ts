import { Counter, type Registry } from '@prometheus-io/client';

type Finished = Counter<'namespace' | 'queue' | 'handler' | 'outcome'>;

/**
 * Counts final statuses. The master and the worker use the same metric for the statuses that each writes.
 *
 * @param collect updates the counter on each scrape
 */
export function finishedCounter(registry: Registry, collect?: (this: Finished) => void): Finished {
  return new Counter({
    name: 'reeve_tasks_finished_total',
    help: 'Finished tasks, counted by the process that wrote the final status. `outcome` is succeeded, failed, cancelled, lost or expired',
    labelNames: ['namespace', 'queue', 'handler', 'outcome'],
    registers: [registry],
    ...(collect !== undefined && { collect }),
  });
}
