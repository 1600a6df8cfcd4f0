import { deferred } from '@reeve/base';
import type { JournalEntry } from '@reeve/tasks';
import { readChange } from '@reeve/tasks/journal';
import type { CodeIdentity } from './code-identity.ts';
import { awaitReplayed, type Gate } from './gate.ts';
import type { Replay } from './replay.ts';
import { pauseForAllTimers } from './timer-pauses.ts';

/**
 * Holds back new steps, waits and children until the pass has made each `changed()` call at which the task took the new
 * branch. Otherwise a worker with old code, as during a rolling deployment, would run the old branch for that task.
 */
export class ChangeGate implements Gate {
  readonly #replay: Replay;
  readonly #inner: Gate | undefined;
  /** The calls that the pass has yet to make, in their recorded order, with the number of submits before each. */
  readonly #missing: Map<string, number>;
  readonly #confirmed = deferred<void>();
  #isEntered = false;

  /**
   * Returns `inner` itself if no call is required. Neither the text of the code nor its release shows that it makes a
   * call, which may be commented out or behind a flag. One exception: a replay may never enter a `catch` or `finally`
   * block that an unrecorded error led to. A call there is not required if this code is known to be the code that
   * recorded it.
   */
  static wrap(replay: Replay, identity: CodeIdentity, inner: Gate | undefined): Gate | undefined {
    const toMissing = (entry: JournalEntry) => {
      const answer = readChange(entry);
      const isMissing =
        answer?.kind === 'new' && !answer.isRetried && !(answer.isInBlock && identity.hadCall(entry, answer.change));
      return isMissing ? [[answer.change, answer.submits] as const] : [];
    };
    const missing = replay.entries.all.flatMap(toMissing);
    return missing.length === 0 ? inner : new ChangeGate(replay, new Map(missing), inner);
  }

  private constructor(replay: Replay, missing: Map<string, number>, inner: Gate | undefined) {
    this.#replay = replay;
    this.#missing = missing;
    this.#inner = inner;
  }

  get missingChange(): string | undefined {
    const [first] = this.#missing.keys();
    return first;
  }

  get confirmed(): Promise<void> {
    return this.#confirmed.promise;
  }

  get isOpen(): boolean {
    return this.#missing.size === 0 && this.#inner?.isOpen !== false;
  }

  get hasDiverged(): boolean {
    const { length } = this.#replay.history.children;
    return this.#inner?.hasDiverged === true || [...this.#missing.values()].some((submits) => length > submits);
  }

  confirm(change: string): void {
    if (this.#missing.delete(change) && this.#missing.size === 0) this.#confirmed.resolve();
  }

  async enter(call?: { readonly isCancellable: boolean }): Promise<void> {
    if (this.#missing.size > 0) {
      if (!this.#isEntered) void this.#stopIfStuck();
      this.#isEntered = true;
      await this.confirmed;
    }
    if (this.#inner?.isOpen === false) await this.#inner.enter(call);
  }

  get skipsCall(): Gate['skipsCall'] {
    return this.#inner?.skipsCall?.bind(this.#inner);
  }

  async #stopIfStuck(): Promise<void> {
    const pause = (signal: AbortSignal) => pauseForAllTimers(this.#replay, signal);
    await awaitReplayed(this.#replay, () => this.#missing.size === 0, pause);
    if (this.#missing.size > 0) this.#replay.stop();
  }
}
