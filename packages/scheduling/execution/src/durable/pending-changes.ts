import { deferred } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { listDiscardedCalls, readChange } from '@reeve/tasks/journal';
import type { Call } from './call.ts';
import type { CallHistory, PastCall } from './call-history.ts';
import type { CodeIdentity } from './code-identity.ts';
import { awaitReplayed, type GatedPass } from './gate.ts';
import type { JournalEntries } from './journal-entries.ts';

/** The members of `Replay` that this module uses. */
interface Pass extends GatedPass {
  readonly entries: JournalEntries;
  readonly history: CallHistory;
  readonly isCancelled: boolean;
  leaveToOtherCode(change: string): void;
}

/**
 * Keeps a manual retry on the new branch of its changes while it repeats the calls before them, which `ChangeGate` would
 * hold. Those calls and their clean-up may run on any code. A call that no run has made may be the old branch, so it waits
 * until the pass has reached the changes.
 */
export class PendingChanges {
  readonly #replay: Pass;
  readonly #names: Set<string>;
  readonly #discarded: ReadonlySet<string>;
  readonly #reached = deferred<void>();
  #isHolding = false;

  /** Leaves out the calls that this code is known to have, because a repeated step may lead it on another path. */
  static create(replay: Pass, identity: CodeIdentity): PendingChanges | undefined {
    const names = replay.entries.all.flatMap((entry) => {
      const answer = readChange(entry);
      const isPending = answer?.kind === 'new' && answer.isRetried === true;
      return isPending && !identity.hasCall(entry, answer.change) ? answer.change : [];
    });
    return names.length === 0 ? undefined : new PendingChanges(replay, new Set(names));
  }

  private constructor(replay: Pass, names: Set<string>) {
    this.#replay = replay;
    this.#names = names;
    this.#discarded = new Set(listDiscardedCalls(replay.entries.all).map(({ name }) => name));
  }

  /** Reports a `changed()` call. */
  confirm(change: string): void {
    if (this.#names.delete(change) && this.#names.size === 0) this.#reached.resolve();
  }

  /** Whether the call with this entry name has to `wait`. */
  holds(name: string, call: Call, past?: PastCall): boolean {
    const { entries, history, isCancelled } = this.#replay;
    if (this.#names.size === 0 || isCancelled || !call.isCancellable) return false;
    if (entries.find(name) !== undefined || this.#discarded.has(name)) return false;
    return past === undefined || history.findPlace(past) !== 'clean-up';
  }

  /** Never settles if the pass ends instead. */
  wait(): Promise<void> {
    if (!this.#isHolding) void this.#replay.suspender.work(() => this.#leaveIfStuck());
    this.#isHolding = true;
    return this.#reached.promise;
  }

  async #leaveIfStuck(): Promise<void> {
    const replay = this.#replay;
    if (replay.over.aborted) return;
    const over = new Promise<void>((resolve) => onAbort(replay.over.signal, resolve));
    await Promise.race([awaitReplayed(replay, () => this.#names.size === 0), over]);
    const [missing] = this.#names;
    if (missing !== undefined && !replay.over.aborted) replay.leaveToOtherCode(missing);
  }
}
