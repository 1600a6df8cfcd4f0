import { claimRejections, isUnhandled } from '../attempt/unhandled-rejections.ts';

/** A promise that knows whether anything has subscribed to it. `await` does so too, because this is a subclass. */
export class WatchedPromise<T> extends Promise<T> {
  isObserved = false;
  /** Called in the context of each subscriber. */
  onObserve: (() => void) | undefined;

  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }

  /** Whether its outcome would resume the handler. */
  get isAwaited(): boolean {
    return this.isObserved;
  }

  // biome-ignore lint/suspicious/noThenProperty: it is a promise.
  override then<A = T, B = never>(
    onValue?: ((value: T) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    this.isObserved = true;
    this.onObserve?.();
    return super.then(onValue, onError);
  }

  /** Keeps Node.js from reporting a rejection: the handler may await the promise much later. */
  silence(): void {
    super.then(undefined, () => {});
  }
}

/**
 * Finds the errors that a pass has delivered and its handler has not observed: on the promise of the call itself, or on
 * that of an `async` function that nothing awaits. The second kind would otherwise end the application's process.
 */
export class Rejections {
  readonly #suspects: { readonly error: unknown; readonly isUnobserved: () => boolean }[] = [];

  /** Whether Node.js may be about to report a rejection, which it does at the end of the turn. */
  get hasAny(): boolean {
    return this.#suspects.length > 0;
  }

  findUnobserved(isFailure: (error: unknown) => boolean): { readonly error: unknown } | undefined {
    return this.#suspects.find(({ error, isUnobserved }) => isFailure(error) && isUnobserved());
  }

  /** Call it when `promise` is rejected with `error`. */
  add(promise: WatchedPromise<unknown>, error: unknown): void {
    promise.silence();
    this.#suspects.push({ error, isUnobserved: () => !promise.isObserved });
    claimRejections(error, (other) => this.#suspects.push({ error, isUnobserved: () => isUnhandled(other) }));
  }
}
