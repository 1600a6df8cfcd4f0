/** A submit in flight takes several times the memory of a queued one, and more of them add no throughput. */
export const SUBMITS_IN_FLIGHT_MAX = 1_000;

/** Limits the concurrent child submits of one attempt. They start in the order of their calls. */
export class SubmitWindow {
  #arrived: (() => void)[] = [];
  /** Earlier arrivals, the first one last. */
  #next: (() => void)[] = [];
  #inFlight = 0;

  /** @param submit must neither throw nor reject */
  run<T>(submit: () => Promise<T>): Promise<T> {
    if (this.#inFlight < SUBMITS_IN_FLIGHT_MAX) return this.#start(submit);
    return new Promise((resolve) => this.#arrived.push(() => resolve(this.#start(submit))));
  }

  #start<T>(submit: () => Promise<T>): Promise<T> {
    this.#inFlight += 1;
    const answer = submit();
    void answer.then(this.#startNext);
    return answer;
  }

  readonly #startNext = (): void => {
    this.#inFlight -= 1;
    if (this.#next.length === 0) [this.#next, this.#arrived] = [this.#arrived.reverse(), this.#next];
    this.#next.pop()?.();
  };
}
