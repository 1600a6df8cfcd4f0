/** The holder of a lock, lease or leadership. */
export interface Holder {
  readonly name: string;
  readonly fence: number;
  /** Whether the holder would still act as the owner. */
  believes(): boolean;
}

/**
 * Tracks the holders of one lock within a process. Records a violation when more of them consider themselves owners
 * than is allowed.
 */
export class Holders<H extends Holder = Holder> {
  readonly #allowed: (together: readonly H[]) => boolean;
  readonly #violations: string[] = [];
  #present: H[] = [];
  #entered = 0;

  /** @param allowed whether these holders may own the lock at the same time */
  constructor(allowed: (together: readonly H[]) => boolean) {
    this.#allowed = allowed;
  }

  /** Registers a holder. Call it in the same turn in which the lock was acquired. */
  enter(holder: H): void {
    this.#entered += 1;
    this.#present = [...this.#present.filter((one) => one.believes()), holder];
    const together = this.#present.filter((one) => one.believes());
    if (this.#allowed(together)) return;
    const who = together.map(({ name, fence }) => `${name} (fence ${fence})`).join(', ');
    this.#violations.push(`concurrent holders: ${who}`);
  }

  /** The number of acquisitions. */
  get entered(): number {
    return this.#entered;
  }

  get violations(): readonly string[] {
    return this.#violations;
  }
}
