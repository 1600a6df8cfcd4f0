/** The number of values that a 16-bit column can reference. 0 means none. */
const VALUES_MAX = 65_535;

/** Interns values as small integers, so that a numeric column can reference them. */
export class Interned<T> {
  readonly #numbers = new Map<string, number>();
  readonly #values: (T | undefined)[] = [undefined];
  readonly #keyOf: (value: T) => string;
  readonly #other: T;

  /** @param other replaces all new values once the table is full */
  constructor(keyOf: (value: T) => string, other: T) {
    this.#keyOf = keyOf;
    this.#other = other;
  }

  /** One more than the highest number assigned. */
  get size(): number {
    return this.#values.length;
  }

  get isFull(): boolean {
    return this.#values.length >= VALUES_MAX;
  }

  /** Interns a value. Equal values get the same number. */
  numberOf(value: T): number {
    const key = this.#keyOf(value);
    const known = this.#numbers.get(key);
    if (known !== undefined) return known;
    if (this.isFull && value !== this.#other) return this.numberOf(this.#other);
    const number = this.#values.length;
    this.#numbers.set(key, number);
    this.#values.push(value);
    return number;
  }

  /** Replaces a value with another that has the same key. */
  replace(number: number, value: T): void {
    this.#values[number] = value;
  }

  /** Returns the value for a number, or undefined for 0. */
  at(number: number): T | undefined {
    return this.#values[number];
  }

  /** Returns a mask with 1 for each number whose value matches. */
  fitting(fits: (value: T) => boolean): Uint8Array {
    return Uint8Array.from(this.#values, (value) => (value !== undefined && fits(value) ? 1 : 0));
  }

  /** Drops the values not marked in `used`. Returns the mapping from old to new numbers. */
  keepOnly(used: Uint8Array): Uint16Array {
    const values = this.#values.slice();
    const moved = new Uint16Array(values.length);
    this.#numbers.clear();
    this.#values.length = 1;
    for (const [number, value] of values.entries()) {
      if (value !== undefined && used[number] === 1) moved[number] = this.numberOf(value);
    }
    return moved;
  }
}
