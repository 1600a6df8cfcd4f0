/** A write and the fencing token that its writer holds. */
export interface FencedWrite {
  readonly writer: string;
  readonly fence: number;
}

/** `late` means that the store has already seen a higher fencing token. */
export type WriteAnswer = 'written' | 'late';

/**
 * Models an external resource that a lock protects. It rejects writes whose fencing token is below the highest one
 * seen, and records a violation if two writers use the same token.
 */
export class CheckedStore {
  readonly #writers = new Map<number, string>();
  readonly #violations: string[] = [];
  #highest = Number.NEGATIVE_INFINITY;
  #written = 0;
  #late = 0;

  write({ writer, fence }: FencedWrite): WriteAnswer {
    const known = this.#writers.get(fence);
    if (known !== undefined && known !== writer) {
      this.#violations.push(`the fence ${fence} was given to ${known} and to ${writer}`);
    }
    if (!Number.isFinite(fence)) this.#violations.push(`${writer} writes with ${fence} for a fence`);
    if (fence < this.#highest) {
      this.#late += 1;
      return 'late';
    }
    this.#writers.set(fence, writer);
    this.#highest = fence;
    this.#written += 1;
    return 'written';
  }

  /** A reader presents its token too, or a writer that lost the lock to it could still write. */
  read(fence: number): void {
    this.#highest = Math.max(this.#highest, fence);
  }

  /** The number of accepted writes. */
  get written(): number {
    return this.#written;
  }

  /** The number of rejected writes. */
  get late(): number {
    return this.#late;
  }

  get violations(): readonly string[] {
    return this.#violations;
  }
}
