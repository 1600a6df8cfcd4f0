import type { LazySignal } from '@reeve/attempts/attempt/lazy-abort';
import { misuse } from '@reeve/attempts/journal/misuse-error';
import { deferred } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { findDiscardedWork } from '@reeve/run-log';
import { describeStep } from '@reeve/tasks/journal';
import type { OutcomeOrder } from './outcome-order.ts';
import type { BarrierPass } from './replay-barrier.ts';

interface RetriedPass extends BarrierPass {
  readonly order: OutcomeOrder;
  readonly overOrHalted: LazySignal;
  /** The number of open calls, without sleeps and signal waits. */
  readonly openWork: number;
}

/**
 * The steps and children that a retry has discarded although they are in place. The calls in front of them have to run again,
 * so only those under new names are held back: one of them may repeat a discarded call with another key.
 */
export class DiscardedCalls {
  readonly #pass: RetriedPass;
  readonly #names: ReadonlySet<string>;
  readonly #unreached: Set<string>;
  readonly #at: number;
  readonly #reached = deferred<void>();
  #held = 0;
  #isWatching = false;

  constructor(pass: RetriedPass) {
    const { at = 0, names, isOptional } = findDiscardedWork(pass.entries.all) ?? {};
    this.#pass = pass;
    this.#names = new Set(names);
    this.#unreached = new Set(isOptional ? [] : names);
    this.#at = at;
  }

  get isAhead(): boolean {
    return this.#unreached.size > 0;
  }

  get isHolding(): boolean {
    return this.#held > 0;
  }

  reach(name: string): void {
    if (this.#unreached.delete(name) && !this.isAhead) this.#reached.resolve();
  }

  /** A failure behind the cut takes the handler on a path that the last run has not seen. */
  noteFailure(order: number): void {
    if (order >= this.#at) this.ignore();
  }

  ignore(): void {
    for (const name of this.#unreached) this.reach(name);
  }

  /** Resolves when a step or child with a new name may start, or `stop` is aborted. */
  async admit(name: string, stop: LazySignal): Promise<void> {
    if (this.#names.has(name)) return;
    if (!this.#pass.overOrHalted.aborted) await this.#hold(name);
    // A cancellation has interrupted the other branches, and this call would start in spite of it.
    if (this.isAhead && !stop.aborted) this.#fail(name);
  }

  async #hold(name: string): Promise<void> {
    const released = deferred<void>();
    const unsubscribe = onAbort(this.#pass.overOrHalted.signal, released.resolve);
    void this.#reached.promise.then(released.resolve);
    this.#held += 1;
    if (!this.#isWatching) void this.#failIfStuck(name);
    await released.promise;
    this.#held -= 1;
    unsubscribe();
  }

  async #failIfStuck(name: string): Promise<void> {
    const pass = this.#pass;
    const isOver = () => !this.isAhead || pass.overOrHalted.aborted;
    const isStuck = () => !isOver() && pass.openWork <= this.#held;
    this.#isWatching = true;
    while (!isOver()) {
      await pass.order.until(() => isOver() || isStuck());
      await pass.awaitReplayed(() => !isStuck());
      if (isStuck()) this.#fail(name);
    }
  }

  #fail(name: string): void {
    const [missed = ''] = this.#unreached;
    const message = `The handler would start the new ${describeStep(name)} before the recorded ${describeStep(missed)}, which may have had its effect. Restore that call, or put the change behind changed(). If the new call does not repeat it, retry the task with --keep.`;
    this.#pass.fail(misuse('step_changed', message));
  }
}
