/** The circuit breakers of an attempt or of a step's try, as the primary knew them when it let it start. */
export interface Guard {
  /** Their ids, such as `key:api:acme`. */
  readonly circuits: readonly string[];
  /** When it was let start. */
  readonly at: number;
  /** The failures of one unit count once. */
  readonly unit: string;
  readonly isProbe: boolean;
  /** How many failures open them. */
  readonly failures: number;
  /** When one of them last closed, or 0. */
  readonly closedAt: number;
  /** The start of the latest attempt that has ended without a counted failure, or 0 if none is known. */
  readonly workedAt: number;
}

/** The counted failures of a task or step under circuit breakers. */
export interface Spares {
  /** How many of them used no retry. */
  readonly used: number;
  /** The time of the last. */
  readonly failedAt: number;
}
