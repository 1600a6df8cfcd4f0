import { onAbort } from '@reeve/base/signals';
import { type ChangeAnswer, listDiscardedCalls, readChange } from '@reeve/tasks/journal';
import type { Call } from './call.ts';
import type { CallHistory } from './call-history.ts';
import type { CodeIdentity } from './code-identity.ts';
import { awaitReplayed, type GatedPass } from './gate.ts';
import type { JournalEntries } from './journal-entries.ts';
import type { PastCall } from './past-call.ts';

/** The members of `Replay` that this module uses. */
interface Pass extends GatedPass {
  readonly entries: JournalEntries;
  readonly history: CallHistory;
  readonly isCancelled: boolean;
  leaveToOtherCode(change: string): void;
}

type Answer = Extract<ChangeAnswer, { kind: 'new' }>;

/** Resolves to true when the call may proceed, or to false if it has to be interrupted. Never settles if the pass ends. */
type Admission = (call: Pick<Call, 'isCancellable'>) => Promise<boolean>;

/**
 * Keeps a manual retry on the new branch of its changes while it repeats the calls before them, which `ChangeGate` would
 * hold. Any code may repeat a call. A call that no run has made may be the old branch, so it waits until the pass has
 * reached the changes.
 */
export class PendingChanges {
  readonly #replay: Pass;
  readonly #answers: Map<string, Answer>;
  readonly #discarded: ReadonlySet<string>;
  /** By change. All calls that one change holds share a wait. */
  readonly #waits = new Map<string, Promise<void>>();

  /** Leaves out the calls that this code is known to have, because a repeated step may lead it on another path. */
  static create(replay: Pass, identity: CodeIdentity): PendingChanges | undefined {
    const answers = replay.entries.all.flatMap((entry) => {
      const answer = readChange(entry);
      const isPending = answer?.kind === 'new' && answer.isRetried === true;
      return isPending && !identity.hasCall(entry, answer.change) ? [[answer.change, answer] as const] : [];
    });
    return answers.length === 0 ? undefined : new PendingChanges(replay, new Map(answers));
  }

  private constructor(replay: Pass, answers: Map<string, Answer>) {
    this.#replay = replay;
    this.#answers = answers;
    this.#discarded = new Set(listDiscardedCalls(replay.entries.all).map(({ name }) => name));
  }

  /** Reports a `changed()` call. */
  confirm(change: string): void {
    if (this.#answers.delete(change)) this.#replay.order.notify();
  }

  /** Returns undefined if the call with this entry name need not wait. */
  findAdmission(name: string, call: Call, past?: PastCall): Admission | undefined {
    if (this.#replay.entries.find(name) !== undefined || this.#discarded.has(name)) return undefined;
    const changes = [...this.#answers].flatMap(([change, answer]) =>
      this.#mayBeOldBranch(answer, call, past) ? change : [],
    );
    if (changes.length === 0) return undefined;
    return async ({ isCancellable }) => {
      if (isCancellable && this.#replay.isCancelled) return false;
      for (const change of changes) {
        if (!this.#waits.has(change)) this.#waits.set(change, this.#awaitCall(change));
        await this.#waits.get(change);
      }
      return true;
    };
  }

  #mayBeOldBranch(answer: Answer, call: Call, past: PastCall | undefined): boolean {
    const { history } = this.#replay;
    const isReaction = past === undefined ? !call.isCancellable : history.isReaction(past);
    if (!isReaction) return !answer.isReaction;
    const isBeyond = history.measureProgress() > answer.progress;
    // A retry that fails before the change has to clean up without reaching it.
    if (!answer.isReaction) return isBeyond;
    // A retry that no longer fails leaves the change behind, and may come to other `finally` blocks.
    return !isBeyond || past === undefined || !call.isCancellable || history.followsFailure(past);
  }

  #awaitCall(change: string): Promise<void> {
    const replay = this.#replay;
    const isReached = () => !this.#answers.has(change);
    void replay.suspender.work(async () => {
      if (replay.over.aborted) return;
      const over = new Promise<void>((resolve) => onAbort(replay.over.signal, resolve));
      await Promise.race([awaitReplayed(replay, isReached), over]);
      if (!isReached() && !replay.over.aborted) replay.leaveToOtherCode(change);
    });
    return replay.order.until(isReached);
  }
}
