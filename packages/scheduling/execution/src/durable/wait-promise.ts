/*
 * Finds the signal waits that have lost a race. JavaScript does not notify the losers of `Promise.race` and `Promise.any`, so
 * this file wraps both. A race without a signal wait is passed through unchanged.
 */
import { WatchedPromise } from './rejections.ts';

/** Whether any code still needs the value of a promise. */
export class Interest {
  /** Called when `isLost` has changed. */
  onChange: (() => void) | undefined;
  #source: Interest | undefined;
  /** Undefined until the first subscription, because the handler may await a promise much later. */
  #subscribers: number | undefined;

  /** Whether every subscriber is a race that has ended. A new subscriber makes it false again. */
  get isLost(): boolean {
    return this.#subscribers === 0;
  }

  /** Subscribes for as long as `derived` is not lost itself. */
  addDerived(derived: Interest): void {
    derived.#source = this;
    this.count(1);
  }

  count(change: 1 | -1): void {
    const wasLost = this.isLost;
    this.#subscribers = (this.#subscribers ?? 0) + change;
    if (this.isLost === wasLost) return;
    this.#source?.count(change);
    this.onChange?.();
  }
}

/** The promise of a signal wait, or one that `then`, `catch` or `finally` has derived from it. */
export class WaitPromise<T> extends WatchedPromise<T> {
  interest = new Interest();

  static override get [Symbol.species](): PromiseConstructor {
    return WaitPromise as unknown as PromiseConstructor;
  }

  // biome-ignore lint/suspicious/noThenProperty: it is a promise.
  override then<A = T, B = never>(
    onValue?: ((value: T) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    const derived = super.then(onValue, onError) as WaitPromise<A | B>;
    this.interest.addDerived(derived.interest);
    return derived;
  }

  /** Subscribes a race, which has to end that subscription when it settles. */
  enterRace(): PromiseLike<T> {
    this.interest.count(1);
    // biome-ignore lint/suspicious/noThenProperty: it stands in for this promise.
    return { then: (onValue, onError) => super.then(onValue, onError) };
  }
}

type Race = (members: Iterable<unknown>) => Promise<unknown>;

let isWatching = false;

/** Call it before a durable handler runs. Idempotent. */
export function watchRaces(): void {
  if (isWatching) return;
  isWatching = true;
  for (const name of ['race', 'any'] as const) Reflect.set(Promise, name, new Proxy(Promise[name] as Race, { apply }));
}

function apply(race: Race, self: unknown, [members]: [Iterable<unknown>]): Promise<unknown> {
  if (Array.isArray(members) && !members.some((member) => member instanceof WaitPromise))
    return race.call(self, members);
  const interests: Interest[] = [];
  function* enter(): Generator<unknown> {
    for (const member of members) {
      if (member instanceof WaitPromise) interests.push(member.interest);
      yield member instanceof WaitPromise ? member.enterRace() : member;
    }
  }
  const settled = race.call(self, enter());
  if (interests.length === 0) return settled;
  return settled.finally(() => {
    for (const interest of interests) interest.count(-1);
  });
}
