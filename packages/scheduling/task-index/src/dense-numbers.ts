/** Up to so many keys have a place each in an array. */
const PLACES_MAX = 2_097_152;

/** Gives whole numbers that lie far apart the numbers 0, 1, 2 … in the order in which they come. */
export class DenseNumbers {
  /** The number of each key, and 1. Where there are few keys, it is several times as fast as a `Map`. */
  readonly #places: Uint32Array | undefined;
  readonly #numbers = new Map<number, number>();
  #size = 0;

  /** @param keys all keys are below */
  constructor(keys: number) {
    if (keys <= PLACES_MAX) this.#places = new Uint32Array(keys);
  }

  /** How many different keys have come. */
  get size(): number {
    return this.#size;
  }

  numberOf(key: number): number {
    const places = this.#places;
    const known = (places === undefined ? this.#numbers.get(key) : places[key]) ?? 0;
    if (known > 0) return known - 1;
    this.#size += 1;
    if (places === undefined) this.#numbers.set(key, this.#size);
    else places[key] = this.#size;
    return this.#size - 1;
  }
}
