import type { TaskView, WorkerLoad } from '@reeve/scheduler';
import type { Outcome } from '@reeve/tasks';

/** The low-cardinality metric labels of a task. */
export interface CountedTask {
  readonly queue: string;
  /** A handler that some worker has loaded, `(command)`, or `other`. */
  readonly handler: string;
}

/** A metric event from a primary. */
export type PrimaryCount =
  /** Tasks that the primary finished itself. Workers count all others. */
  | ({ readonly kind: 'finished'; readonly outcome: Outcome } & CountedTask)
  /** Submitted tasks, counted when their specs are read. */
  | { readonly kind: 'submitted'; readonly queue: string; readonly count: number }
  /** A task that the primary cancels because it has passed its overall deadline. */
  | { readonly kind: 'overdue'; readonly queue: string }
  /** The results of schedule ticks. */
  | { readonly kind: 'ticks'; readonly result: TickResult; readonly count: number };

/** A metric event with its namespace. */
export type MasterCount = PrimaryCount & { readonly namespace: string };

export type TickResult = 'submitted' | 'missed' | 'overlap' | 'too_late' | 'paused';

const OTHER = 'other';

/** Returns a task's metric labels. */
export function toCountedTask(view: TaskView | undefined, loads: Iterable<WorkerLoad>): CountedTask {
  const requirements = view?.pending?.requirements;
  if (requirements === undefined) return { queue: OTHER, handler: OTHER };
  const { queue, handler } = requirements;
  if (handler === undefined) return { queue, handler: '(command)' };
  // Any handler name can be submitted, so only loaded handlers become labels.
  for (const { record } of loads) if (record.handlers.includes(handler)) return { queue, handler };
  return { queue, handler: OTHER };
}
