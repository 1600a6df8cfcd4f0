/** Up to this key range, an array replaces the `Map`. */
const ARRAY_KEYS_MAX = 2_097_152;

/** Maps sparse integers to 0, 1, 2 … in order of first appearance. */
export class DenseNumbers {
  /** Each key's number plus 1. Several times faster than a `Map` for a small key range. */
  readonly #array: Uint32Array | undefined;
  readonly #numbers = new Map<number, number>();
  #size = 0;

  /** @param keys an exclusive upper bound on the keys */
  constructor(keys: number) {
    if (keys <= ARRAY_KEYS_MAX) this.#array = new Uint32Array(keys);
  }

  /** Number of distinct keys seen. */
  get size(): number {
    return this.#size;
  }

  numberOf(key: number): number {
    const array = this.#array;
    const known = (array === undefined ? this.#numbers.get(key) : array[key]) ?? 0;
    if (known > 0) return known - 1;
    this.#size += 1;
    if (array === undefined) this.#numbers.set(key, this.#size);
    else array[key] = this.#size;
    return this.#size - 1;
  }
}
