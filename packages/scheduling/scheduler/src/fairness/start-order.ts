import { goesFirst, type PendingTask } from '../backlog/pending-task.ts';
import type { Standing } from './standing.ts';

/** The first waiting task of a fairness key, and the standing of that key. */
export interface Contender {
  readonly head: PendingTask;
  readonly standing: Standing;
}

/** The start order within a pool: priority, fewest assigned tasks per weight, whose turn it is, and age. */
export function startsBefore(a: Contender, b: Contender): boolean {
  if (a.standing === b.standing || a.head.priority !== b.head.priority) return goesFirst(a.head, b.head);
  if (a.standing.round !== b.standing.round) return a.standing.round < b.standing.round;
  if (a.standing.turn !== b.standing.turn) return a.standing.turn < b.standing.turn;
  if (a.standing.servedAs !== b.standing.servedAs) return a.standing.servedAs < b.standing.servedAs;
  return goesFirst(a.head, b.head);
}

/** Whether `a` starts before `b` at the current standings. They may be in different pools. */
export function precedes(a: PendingTask, b: PendingTask): boolean {
  const own = a.tenant?.account;
  const other = b.tenant?.account;
  if (own === undefined || own.pool !== other?.pool) return goesFirst(a, b);
  return startsBefore({ head: a, standing: own.standing }, { head: b, standing: other.standing });
}
