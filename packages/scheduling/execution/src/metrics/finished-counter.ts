import { Counter, type Registry } from 'prom-client';

type Finished = Counter<'namespace' | 'queue' | 'handler' | 'outcome'>;

/**
 * Counts final states: told by whoever writes them, master or worker, under one name.
 *
 * @param collect brings it up to date when somebody asks, where it is not counted at once
 */
export function finishedCounter(registry: Registry, collect?: (this: Finished) => void): Finished {
  return new Counter({
    name: 'reeve_tasks_finished_total',
    help: 'Tasks that have finished, told by the process that has ended them',
    labelNames: ['namespace', 'queue', 'handler', 'outcome'],
    registers: [registry],
    ...(collect !== undefined && { collect }),
  });
}
