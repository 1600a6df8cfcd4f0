import type { TaskView, WorkerLoad } from '@reeve/scheduler';
import type { Outcome } from '@reeve/tasks';

/** The task that something was done with, in words of which there are few. */
export interface CountedTask {
  readonly queue: string;
  /** One that some worker has loaded, `(command)`, or `other`. */
  readonly handler: string;
}

/** Something that a primary has done, for whoever counts it. */
export type PrimaryCount =
  /** Tasks that it has ended itself: all others are ended by their workers. */
  | ({ readonly kind: 'finished'; readonly outcome: Outcome } & CountedTask)
  /** Tasks that were submitted, as soon as they are read. */
  | { readonly kind: 'submitted'; readonly queue: string; readonly count: number }
  /** What became of ticks of schedules. */
  | { readonly kind: 'ticks'; readonly result: TickResult; readonly count: number };

/** The same, and in which namespace. */
export type MasterCount = PrimaryCount & { readonly namespace: string };

/** What becomes of a tick. */
export type TickResult = 'submitted' | 'missed' | 'overlap' | 'too_late' | 'paused';

const OTHER = 'other';

/** How a task is counted, by what is known of it. */
export function countedAs(view: TaskView | undefined, loads: Iterable<WorkerLoad>): CountedTask {
  const requirements = view?.pending?.requirements;
  if (requirements === undefined) return { queue: OTHER, handler: OTHER };
  const { queue, handler } = requirements;
  if (handler === undefined) return { queue, handler: '(command)' };
  // Anybody can submit a task for a name that does not exist.
  for (const { record } of loads) if (record.handlers.includes(handler)) return { queue, handler };
  return { queue, handler: OTHER };
}
