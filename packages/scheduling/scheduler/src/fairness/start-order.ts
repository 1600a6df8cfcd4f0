import { goesFirst, type PendingTask } from '../backlog/pending-task.ts';
import { compareUsage, type QueueUsage } from './queue-usage.ts';
import type { Standing } from './standing.ts';

/** The first waiting task of a fairness key, and the standing of that key. */
export interface Contender {
  readonly head: PendingTask;
  readonly standing: Standing;
}

/** The first waiting task of a queue, and the usage that ranks it. */
export interface QueueContender extends Contender, QueueUsage {}

/** The start order within a queue, and for a key: priority, fewest assigned tasks per weight, whose turn it is, and age. */
export function startsBefore(a: Contender, b: Contender): boolean {
  const order = compareTenants(a, b);
  return order === 0 ? goesFirst(a.head, b.head) : order < 0;
}

/** The start order of a pool's queues. It adds their usage before the age, so a tenant gains nothing from more queues. */
export function queueStartsBefore(a: QueueContender, b: QueueContender): boolean {
  const order = compareTenants(a, b) || compareUsage(a, b);
  return order === 0 ? goesFirst(a.head, b.head) : order < 0;
}

function compareTenants({ head, standing }: Contender, other: Contender): number {
  if (standing === other.standing || head.priority !== other.head.priority) return other.head.priority - head.priority;
  const { round, turn, servedAs } = other.standing;
  return standing.round - round || standing.turn - turn || standing.servedAs - servedAs;
}

/** Whether `a` gets a key before `b` at the current standings. They may be in different pools. */
export function precedes(a: PendingTask, b: PendingTask): boolean {
  const own = a.tenant?.account;
  const other = b.tenant?.account;
  if (own === undefined || own.pool !== other?.pool) return goesFirst(a, b);
  return startsBefore({ head: a, standing: own.standing }, { head: b, standing: other.standing });
}
