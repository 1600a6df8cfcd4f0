import { deferred } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { CHANGE_PREFIX, classifyRecord, findRunEnd, isInPlace, readCalls, toChildRef } from '@reeve/run-log';
import { type JournalEntry, toUnreachedChange } from '@reeve/tasks';
import { describeStep, RUN_END_ENTRY, toChildEntryName, toChildLabel } from '@reeve/tasks/journal';
import type { LazySignal } from '../attempt/lazy-abort.ts';
import { misuse } from './misuse-error.ts';
import type { Replay } from './replay.ts';

/** Holds back new work until the handler has reached all recorded work that is in place, and each new branch that it took. */
export class ReplayGate {
  readonly #replay: Replay;
  /** By the name of their entry. A child has the name of its ref. */
  readonly #calls = new Set<string>();
  readonly #changes = new Set<string>();
  readonly #reached = deferred<void>();
  /** Whether the journal says that the last pass has thrown, or that a manual retry has begun. */
  #isRetry: boolean;
  #endingRetry: Promise<void> | undefined;
  #held = 0;
  #isWatching = false;

  constructor(replay: Replay) {
    const { all } = replay.entries;
    this.#replay = replay;
    this.#isRetry = findRunEnd(all) !== undefined;
    if (all.length === 0) return;
    for (const { kind, name } of readCalls(all).filter((call) => call.after !== undefined && isInPlace(call))) {
      if (kind === 'step') this.#calls.add(name);
      if (kind === 'child') this.#calls.add(toChildEntryName(toChildRef(name.slice(toChildLabel('').length))));
    }
    // The error that has led to a last answer may not recur.
    const last = this.#isRetry ? all.findLastIndex(isWork) : all.length;
    for (const entry of all.slice(0, Math.max(0, last)).filter(isBinding))
      this.#changes.add(entry.name.slice(CHANGE_PREFIX.length));
  }

  get isBehind(): boolean {
    return this.#calls.size + this.#changes.size > 0;
  }

  get isOpen(): boolean {
    return !this.isBehind && !this.#isRetry && !this.#replay.collectsUndos;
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

  reachChange(name: string): void {
    if (this.#changes.delete(name) && !this.isBehind) this.#reached.resolve();
  }

  /** Resolves when new work may start, or `stop` is aborted. */
  async enter(stop: LazySignal): Promise<void> {
    const { collectsUndos, suspender, entries, journal } = this.#replay;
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
      await entries.record({ name: RUN_END_ENTRY, kind: 'step', state: 'succeeded', startedAt: journal.now() });
      this.#isRetry = false;
    });
    await this.#endingRetry;
  }

  async #stopIfStuck(): Promise<void> {
    const replay = this.#replay;
    this.#isWatching = true;
    await replay.awaitReplayed(() => !this.isBehind || this.#held === 0);
    this.#isWatching = false;
    if (this.#held === 0 || replay.over.aborted) return;
    if (this.#changes.size > 0) return replay.stop();
    const [name] = this.#calls;
    if (name === undefined) return;
    const call = describeStep(name);
    if (!this.#isRetry && !replay.isCancelled) return replay.leaveToOtherCode(toUnreachedChange(call));
    const advice =
      'Restore that call, or put the change behind changed(). If the work may be skipped, retry the task with --keep --from and its name, or with --fresh.';
    replay.fail(misuse('step_changed', `The handler would continue without the recorded ${call}. ${advice}`));
  }
}

function isWork(entry: JournalEntry): boolean {
  const record = classifyRecord(entry);
  return record.type === 'call' || record.type === 'child' || (record.type === 'page' && record.table === 'children');
}

function isBinding({ name, value, kept }: JournalEntry): boolean {
  return name.startsWith(CHANGE_PREFIX) && kept !== true && (value as { readonly kind: string }).kind === 'new';
}
