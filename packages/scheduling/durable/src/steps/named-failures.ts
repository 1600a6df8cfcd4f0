/** Bounds the search through an error, and keeps the record of its result below the size limit. */
const ERRORS_MAX = 20_000;

/** Finds the failed calls that an error names: directly, through `cause`, or as the members of an `AggregateError`. */
export class NamedFailures {
  readonly #numbers = new WeakMap<object, readonly number[]>();

  /** Call it with an error that the handler is about to receive, and the outcomes that it stands for. */
  add(error: unknown, numbers: readonly number[]): void {
    if (typeof error === 'object' && error !== null) this.#numbers.set(error, numbers);
  }

  find(thrown: unknown): readonly number[] {
    const errors = new Set([thrown]);
    const found = new Set<number>();
    for (const error of errors) {
      if (typeof error !== 'object' || error === null) continue;
      for (const number of this.#numbers.get(error) ?? []) found.add(number);
      const { cause, errors: members } = error as Partial<AggregateError>;
      for (const inner of [cause, ...(Array.isArray(members) ? members : [])])
        if (errors.size < ERRORS_MAX) errors.add(inner);
    }
    return [...found].slice(0, ERRORS_MAX);
  }
}
