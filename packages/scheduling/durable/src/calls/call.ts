/** One call of the context, from its start until the handler has received its outcome. */
export interface Call {
  /** Its position among the calls of the pass. */
  readonly index: number;
  /** The number of the last outcome that the handler had received. */
  readonly after: number;
  /** Whether the handler had received its cancellation. */
  readonly isLate: boolean;
}
