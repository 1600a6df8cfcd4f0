import { assignsOutside } from './code-lookup/index.ts';
import { leadsToEndedRace, leadsToRace } from './race-trace.ts';
import { WatchedPromise } from './rejections.ts';

type Callback = (value: never) => unknown;

/** Whether any code still needs the value of a promise. */
export class Interest {
  /** Called when `isLost` has changed. */
  onChange: (() => void) | undefined;
  #source: Interest | undefined;
  readonly #derived = new Set<Interest>();
  /** Undefined until the first subscription, because the handler may await a promise much later. */
  #subscribers: number | undefined;
  /** What its source calls with the value. For `await` and `Promise.all`, it resolves a native promise. */
  #callback: Callback | undefined;
  #leadsToEndedRace = false;
  #setsVariable: boolean | undefined;
  /** The function that the handler has passed to `then` or `finally`. */
  reaction: unknown;
  /** For the subscription of a race: whether that has members other than waits. */
  racesWork: boolean | undefined;

  /** Whether every subscriber leads to a race that has ended. A new subscriber makes it false again. */
  get isLost(): boolean {
    return this.#isUnawaited && !this.#isPolled;
  }

  /** Whether it has lost a race, and is kept open by a callback that sets a variable. */
  get outlivesRace(): boolean {
    return (this.#isUnawaited && this.#isPolled) || [...this.#derived].some((one) => one.outlivesRace);
  }

  /** Like `isLost`, but also if a callback sets a variable. */
  get hasLostRace(): boolean {
    return this.isLost || this.outlivesRace;
  }

  /** Whether code runs when it settles. The direct loser of a race has none. */
  get hasContinuation(): boolean {
    return this.#derived.size > 0;
  }

  get #isUnawaited(): boolean {
    return this.#subscribers === undefined ? this.#leadsToEndedRace : this.#subscribers === 0;
  }

  /**
   * Whether the callback sets an outer variable, as in `wait.then(() => (isDone = true))`. The handler can then read
   * the outcome without awaiting a promise, so the wait must stay open.
   */
  get #isPolled(): boolean {
    this.#setsVariable ??= typeof this.reaction === 'function' && assignsOutside(String(this.reaction));
    return this.#setsVariable;
  }

  /**
   * Whether it has lost a race through a native promise. Only `inspect` can notice that the handler awaits it again.
   */
  get hasLostIndirectly(): boolean {
    return this.isLost && (this.#subscribers === undefined || [...this.#derived].some((one) => one.hasLostIndirectly));
  }

  /** Subscribes for as long as `derived` is not lost itself. */
  addDerived(derived: Interest, callback: Callback | null | undefined): void {
    derived.#source = this;
    derived.#callback = callback ?? undefined;
    this.#derived.add(derived);
    this.#count(1);
  }

  /** Ends the subscription of a race. */
  leave(): void {
    this.#callback = undefined;
    if (this.#source !== undefined) this.#source.#derived.delete(this);
    this.#setVerdict({ isLost: true });
  }

  /** Updates `isLost` for the subscribers that are native promises. */
  async inspect(): Promise<void> {
    if (this.#subscribers !== undefined) await Promise.all(Array.from(this.#derived, (one) => one.inspect()));
    else if (this.#callback !== undefined) {
      const isLost = await leadsToEndedRace(this.#callback);
      if (this.#callback !== undefined) this.#setVerdict({ isLost });
    }
  }

  /** Whether it has lost a race, or only races with other work await it. */
  async isTimeout(): Promise<boolean> {
    if (this.hasLostRace) return true;
    if (this.#subscribers === undefined)
      return this.racesWork ?? (this.#callback !== undefined && leadsToRace(this.#callback));
    return (await Promise.all(Array.from(this.#derived, (one) => one.isTimeout()))).every(Boolean);
  }

  #setVerdict({ isLost }: { readonly isLost: boolean }): void {
    this.#update(() => {
      this.#leadsToEndedRace = isLost;
    });
  }

  #count(change: 1 | -1): void {
    this.#update(() => {
      this.#subscribers = (this.#subscribers ?? 0) + change;
    });
  }

  #update(change: () => void): void {
    const wasLost = this.isLost;
    change();
    if (this.isLost === wasLost) return;
    if (this.#source !== undefined) this.#source.#count(wasLost ? 1 : -1);
    this.onChange?.();
  }
}

/** The promise of a sleep or signal wait, or one that `then`, `catch` or `finally` has derived from it. */
export class WaitPromise<T> extends WatchedPromise<T> {
  interest = new Interest();

  static override get [Symbol.species](): PromiseConstructor {
    return WaitPromise as unknown as PromiseConstructor;
  }

  override get isAwaited(): boolean {
    return this.isObserved && !this.interest.hasLostRace;
  }

  // biome-ignore lint/suspicious/noThenProperty: it is a promise.
  override then<A = T, B = never>(
    onValue?: ((value: T) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    const derived = super.then(onValue, onError) as WaitPromise<A | B>;
    derived.interest.reaction = onValue;
    this.interest.addDerived(derived.interest, onValue);
    return derived;
  }

  override finally(onSettled?: (() => void) | null): Promise<T> {
    const derived = super.finally(onSettled) as WaitPromise<T>;
    derived.interest.reaction = onSettled;
    return derived;
  }

  /** Returns the promise that a race subscribes to. The race has to `leave` its subscription when it settles. */
  enterRace(subscription: Interest): Promise<T> {
    return new Promise((resolve, reject) => {
      this.interest.addDerived(subscription, resolve);
      // Subscribe one microtask later, as a race does with any thenable, so that the first of several settled members
      // still wins.
      void Promise.resolve().then(() => void super.then(resolve, reject));
    });
  }
}
