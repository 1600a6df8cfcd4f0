/** Up to so many numbers have a place each in an array. */
const PLACES_MAX = 262_144;

/** Values by whole numbers below a limit. Where that is small, it is several times as fast as a `Map`. */
export class NumberMap<T extends object> {
  readonly #places: (T | undefined)[] | undefined;
  readonly #all = new Map<number, T>();

  /** @param size all numbers are below */
  constructor(size: number) {
    if (size <= PLACES_MAX) this.#places = new Array<T | undefined>(size).fill(undefined);
  }

  get(number: number): T | undefined {
    return this.#places === undefined ? this.#all.get(number) : this.#places[number | 0];
  }

  /** Gives `value` back. */
  add(number: number, value: T): T {
    this.#all.set(number, value);
    if (this.#places !== undefined) this.#places[number] = value;
    return value;
  }

  /** In the order in which they came. */
  values(): T[] {
    return [...this.#all.values()];
  }
}
