import type { LazySignal } from '@reeve/attempts/attempt/lazy-abort';
import type { Journal } from '@reeve/attempts/journal/journal';
import { misuse } from '@reeve/attempts/journal/misuse-error';
import { deferred } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { type Call, CHANGE_PREFIX, findRunEnd, isInPlace, readCalls, toReachedName } from '@reeve/run-log';
import { type JournalEntry, toUnreachedChange } from '@reeve/tasks';
import { describeStep, RUN_END_ENTRY } from '@reeve/tasks/journal';
import type { JournalEntries } from '../journal/journal-entries.ts';
import type { Suspender } from './suspender.ts';

/** The part of a `DurablePass` that its barrier uses. */
export interface BarrierPass {
  readonly journal: Journal;
  readonly entries: JournalEntries;
  readonly suspender: Suspender;
  readonly over: LazySignal;
  readonly collectsUndos: boolean;
  readonly isCancelled: boolean;
  awaitReplayed(isDone: () => boolean): Promise<void>;
  leaveToOtherCode(change: string): void;
  fail(error: unknown): void;
  stop(): void;
}

/** Holds back new work until the handler has reached all recorded work that is in place, and each new branch that it took. */
export class ReplayBarrier {
  readonly #pass: BarrierPass;
  /** By the name of their entry. A child has the name of its ref. */
  readonly #calls = new Set<string>();
  readonly #changes = new Set<string>();
  readonly #optional = new Set<string>();
  readonly #reached = deferred<void>();
  /** Whether the journal says that the last pass has thrown, or that a manual retry has begun. */
  #isRetry: boolean;
  #endingRetry: Promise<void> | undefined;
  #held = 0;
  #isWatching = false;

  constructor(pass: BarrierPass) {
    const { all } = pass.entries;
    this.#pass = pass;
    this.#isRetry = findRunEnd(all) !== undefined;
    if (all.length === 0) return;
    const calls = readCalls(all);
    for (const call of calls)
      if (call.kind !== 'signal' && call.after !== undefined && !call.reopened && isInPlace(call))
        this.#calls.add(toReachedName(call));
    // An error outside steps may not recur, so a retry need not come to an answer that no call follows.
    const last = this.#isRetry
      ? calls.reduce((latest, call) => Math.max(latest, toPosition(call)), -1)
      : Number.POSITIVE_INFINITY;
    for (const { name, after = 0 } of all.filter(isBinding))
      (after <= last ? this.#changes : this.#optional).add(name.slice(CHANGE_PREFIX.length));
  }

  get isBehind(): boolean {
    return this.#calls.size + this.#changes.size > 0;
  }

  get isOpen(): boolean {
    return !this.isBehind && !this.#isRetry && !this.#pass.collectsUndos;
  }

  /** A `changed()` call that has chosen the new branch for the task, and that the pass has not made yet. */
  get missingChange(): string | undefined {
    return this.#changes.values().next().value;
  }

  /** Resolves when the handler has reached all of it. */
  get reached(): Promise<void> {
    return this.#reached.promise;
  }

  reachCall(name: string): void {
    if (this.#calls.delete(name) && !this.isBehind) this.#reached.resolve();
  }

  /** For a release check, which reports what the handler would do past the calls that it misses. */
  ignoreCalls(): void {
    for (const name of this.#calls) this.reachCall(name);
  }

  reachChange(name: string): void {
    this.#optional.delete(name);
    if (this.#changes.delete(name) && !this.isBehind) this.#reached.resolve();
  }

  /** Resolves when new work may start, or `stop` is aborted. */
  async enter(stop: LazySignal): Promise<void> {
    const { collectsUndos, suspender, entries } = this.#pass;
    if ((this.isBehind || collectsUndos) && !stop.aborted) {
      const released = deferred<void>();
      const unsubscribe = onAbort(stop.signal, released.resolve);
      this.#held += 1;
      if (!collectsUndos) void this.reached.then(released.resolve);
      if (!collectsUndos && !this.#isWatching) void this.#stopIfStuck();
      await released.promise;
      this.#held -= 1;
      unsubscribe();
    }
    if (!this.#isRetry || stop.aborted) return;
    this.#endingRetry ??= suspender.work(async () => {
      // The answers that the retry has left behind bind no later pass.
      for (const name of this.#optional)
        await entries.record(toKept(entries.find(CHANGE_PREFIX + name) as JournalEntry));
      await entries.note({ name: RUN_END_ENTRY, state: 'succeeded' });
      this.#isRetry = false;
    });
    await this.#endingRetry;
  }

  async #stopIfStuck(): Promise<void> {
    const pass = this.#pass;
    this.#isWatching = true;
    await pass.awaitReplayed(() => !this.isBehind || this.#held === 0);
    this.#isWatching = false;
    if (this.#held === 0 || pass.over.aborted) return;
    if (this.#changes.size > 0) return pass.stop();
    const [name] = this.#calls;
    if (name === undefined) return;
    const call = describeStep(name);
    if (!this.#isRetry && !pass.isCancelled) return pass.leaveToOtherCode(toUnreachedChange(call));
    const advice =
      'Restore that call, or put the change behind changed(). If the work may be skipped, retry the task with --from and its name, or with --fresh.';
    pass.fail(misuse('step_changed', `The handler would continue without the recorded ${call}. ${advice}`));
  }
}

/** A call that a manual retry has reopened lies behind all answers that have kept their place. */
function toPosition({ after, state, reopened }: Call): number {
  return (reopened ? undefined : after) ?? (state === 'open' ? Number.POSITIVE_INFINITY : -1);
}

function toKept({ after: _, ...answer }: JournalEntry): JournalEntry {
  return { ...answer, kept: true };
}

function isBinding({ name, value, kept }: JournalEntry): boolean {
  return name.startsWith(CHANGE_PREFIX) && kept !== true && (value as { readonly kind: string }).kind === 'new';
}
