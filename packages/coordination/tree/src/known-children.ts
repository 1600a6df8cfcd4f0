import { FINGERPRINT_WORDS } from '@reeve/base/fingerprint';

/** Bounds the work for any input. A fingerprint that finds no slot is not found, so its child is listed. */
const PROBES_MAX = 32;

/** The children that a client already knows, by their fingerprints. A listing leaves them out, and reports which it has found. */
export class KnownChildren {
  /** 1 for each fingerprint that a child has. */
  readonly found: Buffer;
  readonly #words: Int32Array;
  /** A hash table of positions, counted from 1. */
  readonly #slots: Int32Array;

  constructor(fingerprints: Int32Array) {
    const count = fingerprints.length / FINGERPRINT_WORDS;
    this.found = Buffer.alloc(count);
    this.#words = fingerprints;
    this.#slots = new Int32Array(2 ** Math.ceil(Math.log2(2 * count + 1)));
    for (let at = 0; at < count; at += 1) {
      const start = at * FINGERPRINT_WORDS;
      const slot = this.#findSlot(fingerprints[start] as number, fingerprints[start + 1] as number);
      if (slot >= 0) this.#slots[slot] = at + 1;
    }
  }

  /** Marks a fingerprint as found. Returns false if the client did not send it. */
  mark(fingerprint: Int32Array): boolean {
    const slot = this.#findSlot(fingerprint[0] as number, fingerprint[1] as number);
    const position = slot < 0 ? 0 : (this.#slots[slot] as number);
    if (position > 0) this.found[position - 1] = 1;
    return position > 0;
  }

  /** Returns the slot of a fingerprint, or else a free one, or else -1. */
  #findSlot(first: number, second: number): number {
    const mask = this.#slots.length - 1;
    for (let probe = 0; probe < PROBES_MAX; probe += 1) {
      const slot = (first + probe) & mask;
      const start = ((this.#slots[slot] as number) - 1) * FINGERPRINT_WORDS;
      if (start < 0 || (this.#words[start] === first && this.#words[start + 1] === second)) return slot;
    }
    return -1;
  }
}
