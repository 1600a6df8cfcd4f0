export const HOSTING_LIMITS = { attemptsMax: 10_000, bytesMax: 256 * 1024 * 1024 };

/** The memory that a console spends on the durable attempts of all its HTTP workers. */
export class HostingBudget {
  attempts = 0;
  bytes = 0;
  readonly #limits: typeof HOSTING_LIMITS;

  constructor(limits = HOSTING_LIMITS) {
    this.#limits = limits;
  }

  /** Whether a further attempt may begin. */
  get hasRoom(): boolean {
    return this.attempts < this.#limits.attemptsMax && this.bytes < this.#limits.bytesMax;
  }

  /** Whether the running attempts have grown so much that they have to be suspended before their next steps. */
  get isOverdrawn(): boolean {
    return this.attempts > 1 && this.bytes > 2 * this.#limits.bytesMax;
  }
}
