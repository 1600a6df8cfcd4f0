interface Entry<T> {
  readonly value: T;
  readonly number: number;
  uses: number;
}

/** Numbers the values that rows of a typed array refer to, and keeps each for as long as a row uses it. */
export class NumberedValues<T> {
  readonly #byValue = new Map<T, Entry<T>>();
  readonly #byNumber: (Entry<T> | undefined)[] = [];
  readonly #freeNumbers: number[] = [];

  /** Adds a use of a value, and returns its number. */
  acquire(value: T): number {
    const entry = this.#byValue.get(value) ?? this.#add(value);
    entry.uses += 1;
    return entry.number;
  }

  /** Ends a use, and returns the value. */
  release(number: number): T {
    const entry = this.#byNumber[number] as Entry<T>;
    entry.uses -= 1;
    if (entry.uses === 0) {
      this.#byValue.delete(entry.value);
      this.#byNumber[number] = undefined;
      this.#freeNumbers.push(number);
    }
    return entry.value;
  }

  #add(value: T): Entry<T> {
    const entry = { value, number: this.#freeNumbers.pop() ?? this.#byNumber.length, uses: 0 };
    this.#byValue.set(value, entry);
    this.#byNumber[entry.number] = entry;
    return entry;
  }
}
