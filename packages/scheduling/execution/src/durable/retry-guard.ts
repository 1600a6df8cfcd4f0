import { onAbort } from '@reeve/base/signals';
import { quoteValue } from '@reeve/sdk/in-handler';
import type { JournalEntry } from '@reeve/tasks';
import { findRunEnd, isHandlerStep, type RunEnd, toChildLabel } from '@reeve/tasks/journal';
import { awaitReplayed, type Gate } from './gate.ts';
import { misuse } from './misuse-error.ts';
import type { BlockRecord } from './open-block.ts';
import type { Replay } from './replay.ts';
import { EMPTY_RUN_END, writeRunEnd } from './run-end.ts';
import { pauseForAllTimers } from './timer-pauses.ts';

const NAMES_MAX = 5;

/**
 * Keeps an automatic retry from building on work that a `catch` or `finally` block has undone. The replay of a handler that
 * has thrown, or was cut off in such a block, must reach the steps of those blocks again before it does anything new.
 */
export class RetryGuard implements Gate {
  isOpen = false;
  readonly #replay: Replay;
  readonly #end: RunEnd;
  readonly #block: BlockRecord;
  #checked: Promise<void> | undefined;
  /** Whether a call waits that no cancellation interrupts. */
  #hasProtectedCall = false;

  /**
   * Returns undefined unless an earlier attempt threw after a clean-up, or ended during one.
   *
   * @param mayLackRecord whether an attempt may have thrown without a record of that
   */
  static create(replay: Replay, { mayLackRecord }: { readonly mayLackRecord: boolean }): RetryGuard | undefined {
    const { all } = replay.entries;
    const end = findRunEnd(all) ?? (mayLackRecord ? assumeRunEnd(all) : undefined) ?? EMPTY_RUN_END;
    const isNeeded = guardsCalls(end) || replay.openBlock.record.steps.length > 0;
    return isNeeded ? new RetryGuard(replay, end) : undefined;
  }

  private constructor(replay: Replay, end: RunEnd) {
    this.#replay = replay;
    this.#end = end;
    this.#block = replay.openBlock.record;
  }

  get hasDiverged(): boolean {
    const submits = this.#replay.history.children.length;
    return (
      (this.#listMissingChildren().length > 0 && submits > (this.#end.guardedChild?.index ?? 0)) ||
      (this.#block.steps.some((name) => !this.#replay.hasClaimed(name)) && submits > this.#block.submits)
    );
  }

  #listMissingChildren(): readonly string[] {
    const key = this.#end.guardedChild?.key;
    return key === undefined || this.#replay.history.children.includes(key) ? [] : [key];
  }

  /** The steps that the replay has to reach, and has not reached yet. */
  #listMissingSteps(): readonly string[] {
    const orders = new Set<number | undefined>(this.#end.guarded);
    const steps = this.#replay.entries.all.filter((entry) => isHandlerStep(entry) && orders.has(entry.order));
    const names = new Set([...steps.map(({ name }) => name), ...this.#block.steps]);
    return [...names].filter((name) => !this.#replay.hasClaimed(name));
  }

  #listMissing(): readonly string[] {
    return [...this.#listMissingSteps(), ...this.#listMissingChildren().map(toChildLabel)];
  }

  /**
   * While the check runs, a cancellation lets a cancellable call through to be interrupted. That may take the handler
   * into the `catch` or `finally` block with the missing steps.
   */
  enter({ isCancellable } = { isCancellable: false }): Promise<void> {
    this.#hasProtectedCall ||= !isCancellable;
    this.#checked ??= this.#check();
    const checked = this.#checked;
    if (!isCancellable) return checked;
    const { overOrCancelled } = this.#replay;
    return new Promise((resolve, reject) => {
      const interrupt = () => void (this.#listMissing().length > 0 && resolve());
      if (overOrCancelled.aborted) interrupt();
      checked.then(resolve, reject).finally(onAbort(overOrCancelled.signal, interrupt));
    });
  }

  async #check(): Promise<void> {
    const replay = this.#replay;
    const isUnneeded = () => replay.isCancelled && !this.#hasProtectedCall;
    // After a throw, the timeout of a held step could lead into the clean-up, which would then let that step start.
    const pause = (signal: AbortSignal) =>
      guardsCalls(this.#end) ? replay.pause(signal) : pauseForAllTimers(replay, signal);
    await awaitReplayed(replay, () => isUnneeded() || this.#listMissing().length === 0, pause);
    const leftBehind = this.#listMissing();
    if (leftBehind.length === 0) {
      // The replay has reached every guarded step. Clear the record, so that later replays of changed code may leave
      // them out.
      if (guardsCalls(this.#end)) await replay.suspender.work(() => writeRunEnd(replay, EMPTY_RUN_END));
      this.isOpen = true;
      return;
    }
    if (!isUnneeded()) await this.#recordMissed();
    // A cancellation has made the check moot for now. The first new step of the clean-up starts another one.
    if (isUnneeded()) this.#checked = undefined;
    else replay.fail(misuse('clean_up_skipped', describe(leftBehind)));
    return new Promise(() => {});
  }

  #recordMissed(): Promise<void> {
    const replay = this.#replay;
    const known = new Set(this.#end.cleanUp);
    const missed = this.#listMissingSteps().flatMap((name) => replay.entries.find(name)?.order ?? []);
    const suspected = missed.filter((order) => !known.has(order));
    const reached = [...new Set([...this.#end.reached, ...missed])];
    return replay.suspender.work(() => writeRunEnd(replay, { ...this.#end, suspected, reached }));
  }
}

function guardsCalls({ guarded, guardedChild }: RunEnd): boolean {
  return guarded.length > 0 || guardedChild !== undefined;
}

/**
 * Guesses the record that a journal without `hasSchema` lacks. If the attempt cleaned up, its last outcome is a step
 * of that clean-up, so that step is guarded. A pending entry shows that the attempt was suspended and did not throw.
 */
function assumeRunEnd(entries: readonly JournalEntry[]): RunEnd | undefined {
  const reached = entries.flatMap(({ order }) => order ?? []);
  const last = Math.max(...reached);
  const endsWithStep = entries.some((entry) => entry.order === last && isHandlerStep(entry));
  const isSuspended = entries.some(({ state }) => state === 'pending');
  return endsWithStep && !isSuspended ? { ...EMPTY_RUN_END, reached, guarded: [last] } : undefined;
}

function describe(names: readonly string[]): string {
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : '';
  const steps = `${names.length === 1 ? 'step' : 'steps'} ${names.slice(0, NAMES_MAX).map(quoteValue).join(', ')}${more}`;
  return `The retry no longer reaches the ${steps}, which may have cleaned up in a catch or finally block. Continuing could build on work that was undone. Retry the task with --fresh, or without it to continue anyway. Declare compensation with the "undo" option of a step.`;
}
