/** A fairness key's place in the order of its pool. It is replaced whenever it changes, so a copy can be compared. */
export interface Standing {
  /** Its assigned tasks per weight, rounded down to whole rounds; see `Pool.resize`. */
  readonly round: number;
  /** The virtual time of its next start. Each task adds its slot time divided by the weight, as in stride scheduling. */
  readonly turn: number;
  /** The sequence number of its last start. */
  readonly servedAs: number;
}

/** The standing of a key that has not been served yet. It is ahead of all others. */
export const UNSERVED: Standing = { round: 0, turn: 0, servedAs: 0 };
