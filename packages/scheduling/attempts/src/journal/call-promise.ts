import { toHash } from './short-hash.ts';

/** The members of a race subscribe with the same function, which resolves it. */
const races = new WeakMap<object, Race>();

interface Race {
  readonly members: CallPromise<unknown>[];
  readonly onError: unknown;
  /** False for `Promise.any`, which has a separate rejection callback for each member. */
  endsOnError: boolean;
}

/** The promise of a call, or one that `then` has derived from it. It knows whether any code still needs its value. */
export class CallPromise<T> extends Promise<T> {
  isObserved = false;
  /** Whether the call has no outcome yet. */
  isOpen = true;
  /** Whether it has been in a race with another such promise. */
  isRaced = false;
  isInContextRace = false;
  /** The number of the last outcome that the handler had received when it last subscribed. */
  awaitedAfter: number | undefined;
  /** Set for a signal wait. */
  waitName: string | undefined;
  /** Called in the context of each subscriber, also of a derived promise. */
  onObserve: (() => void) | undefined;
  /** Called when `isLost` or `race` may have changed. */
  onChange: (() => void) | undefined;
  #subscribers = 0;
  #source: CallPromise<unknown> | undefined;
  /** Set for the promise of `context.race()`. */
  #members: readonly CallPromise<unknown>[] | undefined;
  #race: string | undefined;
  /** `resolved`: a call of `then` may follow for the same subscriber. */
  #phase: 'idle' | 'resolved' | 'deriving' = 'idle';

  static {
    // `await` and the combinators read this property, and leave a promise unwrapped if it is `Promise`.
    void Object.defineProperty(CallPromise.prototype, 'constructor', {
      get(this: CallPromise<unknown>) {
        if (!(#phase in this) || this.#phase === 'deriving') return CallPromise;
        this.#phase = 'resolved';
        this.#subscribe();
        return Promise;
      },
    });
  }

  /** Implements `context.race()`. Unlike in a native race, any promise can make a wait lose, also from an outer race. */
  static raceAll(items: readonly unknown[]): Promise<unknown> {
    const members = items.filter((item) => item instanceof CallPromise);
    const calls = members.flatMap((member) => member.#listCalls());
    const waits = calls.filter(({ waitName }) => waitName !== undefined);
    const id = waits.length > 1 ? toHash(JSON.stringify(waits.map(({ waitName }) => waitName))) : undefined;
    for (const call of calls) call.isInContextRace = true;
    for (const wait of waits) wait.#setRace(id);
    let [hasEnded, isListening] = [false, true];
    const update = () => {
      if (isListening === !(hasEnded || race.isLost)) return;
      isListening = !isListening;
      for (const member of members) member.#count(isListening ? 1 : -1);
    };
    const race = new CallPromise<unknown>((resolve, reject) => {
      const end = (settle: (outcome: unknown) => void) => (outcome: unknown) => {
        hasEnded = true;
        for (const wait of waits) if (wait.#race === id) wait.#setRace(undefined);
        update();
        settle(outcome);
      };
      for (const item of items) {
        if (item instanceof CallPromise) {
          item.#subscribe();
          item.#markRaced();
          item.#derive(end(resolve), end(reject));
        } else Promise.resolve(item).then(end(resolve), end(reject));
      }
    });
    race.onChange = update;
    race.#members = members;
    return race;
  }

  /** Whether each subscriber was a race that has ended. A new subscriber makes it false again. */
  get isLost(): boolean {
    return this.isObserved && this.#subscribers === 0;
  }

  /** Identifies the `context.race()` of several signal waits that is its only subscriber. */
  get race(): string | undefined {
    return this.#subscribers === 1 ? this.#race : undefined;
  }

  // biome-ignore lint/suspicious/noThenProperty: it is a promise.
  override then<A = T, B = never>(
    onValue?: ((value: T) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    if (this.#phase !== 'resolved') this.#subscribe();
    // The functions that resolve a promise are anonymous, unlike a callback that the handler passes twice.
    if (onValue?.name === '' && onError?.name === '') this.#enterRace(onValue, onError);
    const derived = this.#derive(onValue, onError);
    derived.#source = this;
    derived.onObserve = this.onObserve;
    return derived;
  }

  /** Keeps Node.js from reporting a rejection: the handler may await the promise much later. */
  silence(): void {
    void this.#derive(undefined, () => {});
  }

  #derive<A, B>(
    onValue: ((value: T) => A | PromiseLike<A>) | null | undefined,
    onError: ((error: unknown) => B | PromiseLike<B>) | null | undefined,
  ): CallPromise<A | B> {
    this.#phase = 'deriving';
    const derived = super.then(onValue, onError);
    this.#phase = 'idle';
    return derived as CallPromise<A | B>;
  }

  #enterRace(onValue: object, onError: unknown): void {
    const race = races.getOrInsertComputed(onValue, () => ({ members: [], onError, endsOnError: true }));
    const { members } = race;
    race.endsOnError &&= onError === race.onError;
    if (members.push(this) > 1) for (const member of members.slice(-2)) member.#markRaced();
    const end = () => {
      if (members.length > 1) for (const member of members.splice(0)) member.#count(-1);
    };
    void this.#derive(end, () => race.endsOnError && end());
  }

  /** The calls from which it derives. */
  #listCalls(): readonly CallPromise<unknown>[] {
    if (this.#source !== undefined) return this.#source.#listCalls();
    return this.#members?.flatMap((member) => member.#listCalls()) ?? [this];
  }

  #setRace(id: string | undefined): void {
    if (id === this.#race) return;
    this.#race = id;
    this.onChange?.();
  }

  #markRaced(): void {
    this.isRaced = true;
    if (this.#source !== undefined) this.#source.#markRaced();
  }

  #subscribe(): void {
    this.onObserve?.();
    this.#count(1);
  }

  #count(change: 1 | -1): void {
    const wasLost = this.isLost;
    this.isObserved = true;
    this.#subscribers += change;
    if (this.isLost !== wasLost && this.#source !== undefined) this.#source.#count(wasLost ? 1 : -1);
    if (this.isLost !== wasLost || this.#race !== undefined) this.onChange?.();
  }
}
