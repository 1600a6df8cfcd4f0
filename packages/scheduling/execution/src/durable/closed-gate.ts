import { INTERRUPTION_ENTRY } from '@reeve/tasks/journal';
import { awaitReplayed, type Gate } from './gate.ts';
import type { Replay } from './replay.ts';

/**
 * Limits the steps that a replay skips. If changed code has lost the step to undo, a loop of new steps would never end.
 */
const SKIPPED_STEPS_MAX = 100;

interface Progress {
  /** Whether the replay has every `undo` function that it needs. */
  readonly isComplete: () => boolean;
  /** Whether it has reached the steps to undo, except for those of a clean-up. */
  readonly isPastWork: () => boolean;
}

/** The gate of the replay that collects `undo` functions. It lets nothing new happen, and ends the pass when that is stuck. */
export class ClosedGate implements Gate {
  readonly isOpen = false;
  readonly #replay: Replay;
  readonly #progress: Progress;
  #isEntered = false;
  /** The number of calls that wait for the answer of `skipsCall`. */
  #undecided = 0;
  #skipped = 0;

  constructor(replay: Replay, progress: Progress) {
    this.#replay = replay;
    this.#progress = progress;
    // An `undo` function may use a variable that is assigned from a recorded result, so those are delivered first.
    void replay.order.until(() => replay.order.isCaughtUp && progress.isComplete()).then(() => replay.stop());
  }

  enter(): Promise<void> {
    if (!this.#isEntered) void this.#stopWhenStuck();
    this.#isEntered = true;
    this.#replay.order.notify();
    return new Promise(() => {});
  }

  /** A deployment may have added a step or wait in front of the steps to undo. It must not run, because its task has ended. */
  async skipsCall(): Promise<boolean> {
    const { isPastWork } = this.#progress;
    if (isPastWork()) return false;
    this.#undecided += 1;
    // Only the first call gives the other branches time, in case one of them is merely slow.
    await awaitReplayed(this.#replay, () => this.#skipped > 0 || isPastWork());
    this.#undecided -= 1;
    this.#replay.order.notify();
    if (isPastWork() || this.#skipped >= SKIPPED_STEPS_MAX) return false;
    if (this.#skipped === 0) this.#releaseInterruption();
    this.#skipped += 1;
    return true;
  }

  /**
   * Stops waiting for the recorded cancellation. Once the replay skips the interrupted call, the cancellation is never
   * delivered, and the outcomes recorded after it would wait for ever.
   */
  #releaseInterruption(): void {
    const { entries, order } = this.#replay;
    const interruptedAt = entries.find(INTERRUPTION_ENTRY)?.order;
    if (interruptedAt !== undefined) order.claim(interruptedAt).drop();
  }

  async #stopWhenStuck(): Promise<void> {
    const replay = this.#replay;
    for (let seen = -1; seen !== this.#skipped;) {
      seen = this.#skipped;
      await awaitReplayed(replay, this.#progress.isComplete);
      await replay.order.until(() => this.#undecided === 0);
    }
    replay.stop();
  }
}
