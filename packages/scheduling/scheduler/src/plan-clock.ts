/** The time of the last plan, in milliseconds since the epoch. Events between two plans are handled as of that time. */
export interface PlanClock {
  readonly now: number;
}
