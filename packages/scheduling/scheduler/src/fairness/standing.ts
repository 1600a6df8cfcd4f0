import { goesFirst, type PendingTask } from '../backlog/pending-task.ts';

/** A fairness key's place in the order of its pool. It is replaced whenever it changes, so a copy can be compared. */
export interface Standing {
  /** Its assigned tasks per weight, rounded down to whole rounds; see `Pool.resize`. */
  readonly round: number;
  /** The virtual time of its next start. Each start adds the inverse of its weight, as in stride scheduling. */
  readonly turn: number;
  /** The sequence number of its last start. */
  readonly servedAs: number;
}

/** The standing of a key that has not been served yet. It is ahead of all others. */
export const UNSERVED: Standing = { round: 0, turn: 0, servedAs: 0 };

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
