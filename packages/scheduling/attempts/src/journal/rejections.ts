import { claimRejections, isUnhandled } from '../attempt/unhandled-rejections.ts';
import type { CallPromise } from './call-promise.ts';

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
  add(promise: CallPromise<unknown>, error: unknown): void {
    promise.silence();
    this.#suspects.push({ error, isUnobserved: () => !promise.isObserved });
    claimRejections(error, (other) => this.#suspects.push({ error, isUnobserved: () => isUnhandled(other) }));
  }
}
