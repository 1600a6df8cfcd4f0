/**
 * A seeded random number generator (xoshiro128**, initialised by splitmix32). Each purpose has its own stream, so
 * removing a fault from a plan does not change the numbers that others draw.
 */
export class SeededRandom {
  #a: number;
  #b: number;
  #c: number;
  #d: number;

  constructor(seed: number, purpose: string) {
    const next = splitmix(hashed(seed, purpose));
    this.#a = next();
    this.#b = next();
    this.#c = next();
    this.#d = next() | 1;
  }

  /** A number in [0, 1). */
  fraction(): number {
    const scaled = Math.imul(this.#b, 5);
    const result = Math.imul((scaled << 7) | (scaled >>> 25), 9);
    const shifted = this.#b << 9;
    this.#c ^= this.#a;
    this.#d ^= this.#b;
    this.#b ^= this.#c;
    this.#a ^= this.#d;
    this.#c ^= shifted;
    this.#d = (this.#d << 11) | (this.#d >>> 21);
    return (result >>> 0) / 4294967296;
  }

  /** An integer in [from, to]. */
  integer(from: number, to: number): number {
    return from + Math.floor(this.fraction() * (to - from + 1));
  }

  /** Returns true with the given probability. */
  happens(probability: number): boolean {
    return this.fraction() < probability;
  }

  /** Picks an item uniformly. */
  pick<T>(these: readonly T[]): T {
    return these[Math.floor(this.fraction() * these.length)] as T;
  }

  /** Picks an item in proportion to its weight. */
  weighted<T>(these: readonly (readonly [T, weight: number])[]): T {
    let left = this.fraction() * these.reduce((sum, [, weight]) => sum + weight, 0);
    for (const [candidate, weight] of these) {
      left -= weight;
      if (left < 0) return candidate;
    }
    return (these[0] as readonly [T, number])[0];
  }

  /** An exponentially distributed delay with this mean. */
  exponential(mean: number): number {
    return -mean * Math.log(1 - this.fraction());
  }
}

/** Draws the mean every time, which makes delays constant. */
export class MeanRandom extends SeededRandom {
  override fraction(): number {
    return 0.5;
  }

  override exponential(mean: number): number {
    return mean;
  }
}

function hashed(seed: number, purpose: string): number {
  let hash = (0x811c9dc5 ^ seed) >>> 0;
  for (let i = 0; i < purpose.length; i += 1) hash = Math.imul(hash ^ purpose.charCodeAt(i), 0x01000193) >>> 0;
  return hash;
}

function splitmix(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state + 0x9e3779b9) | 0;
    let mixed = Math.imul(state ^ (state >>> 16), 0x21f0aaad);
    mixed = Math.imul(mixed ^ (mixed >>> 15), 0x735a2d97);
    return (mixed ^ (mixed >>> 15)) | 0;
  };
}
