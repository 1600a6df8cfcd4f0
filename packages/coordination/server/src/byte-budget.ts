/**
 * A memory budget shared by connections. When it is exceeded, the victim is the connection that has held bytes the
 * longest without releasing them, so connections that make progress are spared.
 */
export class ByteBudget<Holder> {
  readonly #bytesMax: number;
  /** Ordered by when each holder began holding. */
  readonly #held = new Map<Holder, number>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** The total bytes held. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Sets a holder's usage. Returns the holder to evict if the budget is exceeded. */
  hold(holder: Holder, bytes: number): Holder | undefined {
    this.#bytes += bytes - (this.#held.get(holder) ?? 0);
    this.#held.set(holder, bytes);
    if (this.#bytes <= this.#bytesMax) return undefined;
    return this.#held.keys().next().value;
  }

  release(holder: Holder): void {
    this.#bytes -= this.#held.get(holder) ?? 0;
    this.#held.delete(holder);
  }
}
