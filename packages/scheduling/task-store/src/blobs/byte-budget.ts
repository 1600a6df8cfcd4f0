/** Bounds the bytes and the number of transfers in progress. Waiting transfers start in order. */
export class ByteBudget {
  readonly #bytesMax: number;
  readonly #shareMin: number;
  readonly #waiting = new Set<{ readonly share: number; readonly start: () => void }>();
  #used = 0;

  constructor({ bytesMax, transfersMax }: { readonly bytesMax: number; readonly transfersMax: number }) {
    this.#bytesMax = bytesMax;
    this.#shareMin = Math.floor(bytesMax / transfersMax);
  }

  /** A transfer that exceeds the budget runs alone. */
  async run<T>(bytes: number, transfer: () => Promise<T>): Promise<T> {
    const share = Math.min(this.#bytesMax, Math.max(this.#shareMin, bytes));
    await new Promise<void>((start) => {
      this.#waiting.add({ share, start });
      this.#admit();
    });
    try {
      return await transfer();
    } finally {
      this.#used -= share;
      this.#admit();
    }
  }

  #admit(): void {
    for (const next of this.#waiting) {
      if (this.#used + next.share > this.#bytesMax) return;
      this.#waiting.delete(next);
      this.#used += next.share;
      next.start();
    }
  }
}
