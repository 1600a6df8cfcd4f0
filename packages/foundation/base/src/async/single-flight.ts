/**
 * Runs an operation without overlap. Calls that arrive during a run cause one more run after it, so the last run
 * always starts after the last call.
 */
export class SingleFlight {
  readonly #operation: () => Promise<void>;
  #inFlight: Promise<void> | undefined;
  #isRunning = false;
  #rerun = false;

  constructor(operation: () => Promise<void>) {
    this.#operation = operation;
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** Resolves when no rerun is left. A failed run rejects for all callers and drops the pending rerun. */
  run(): Promise<void> {
    this.#rerun = true;
    if (!this.#isRunning) this.#inFlight = this.#loop();
    // Undefined only when the first run calls this method before its first await.
    return this.#inFlight ?? Promise.resolve();
  }

  async #loop(): Promise<void> {
    this.#isRunning = true;
    this.#inFlight = undefined;
    try {
      while (this.#rerun) {
        this.#rerun = false;
        await this.#operation();
      }
    } finally {
      this.#isRunning = false;
    }
  }
}
