import { BoundedQueue } from './bounded-queue.ts';

export interface EventReaderOptions {
  /** The maximum number of unread events. */
  readonly limit: number;
  readonly toOverflowError: () => Error;
  /** Called once, when the reader accepts no more events. */
  readonly onEnd: () => void;
}

/** An async iterator over pushed events. After an overflow, it yields the events before the gap and then throws. */
export class EventReader<E> implements AsyncIterator<E, undefined> {
  readonly #options: EventReaderOptions;
  readonly #events: BoundedQueue<E>;
  #state: 'open' | 'ended' | 'overflowed' = 'open';
  readonly #waiters: (() => void)[] = [];

  constructor(options: EventReaderOptions) {
    this.#options = options;
    this.#events = new BoundedQueue(options.limit);
  }

  push(event: E): void {
    if (this.#state !== 'open') return;
    if (this.#events.offer(event)) this.#waiters.shift()?.();
    else this.#finish('overflowed');
  }

  /** Ends the iteration after the unread events. */
  end(): void {
    if (this.#state === 'open') this.#finish('ended');
  }

  async next(): Promise<IteratorResult<E, undefined>> {
    while (this.#events.length === 0 && this.#state === 'open')
      await new Promise<void>((resolve) => this.#waiters.push(resolve));
    if (this.#events.length > 0) return { done: false, value: this.#events.take() as E };
    if (this.#state === 'ended') return { done: true, value: undefined };
    this.#state = 'ended';
    throw this.#options.toOverflowError();
  }

  async return(): Promise<IteratorResult<E, undefined>> {
    this.#events.takeAll();
    this.end();
    return { done: true, value: undefined };
  }

  #finish(state: 'ended' | 'overflowed'): void {
    this.#state = state;
    this.#options.onEnd();
    for (const wake of this.#waiters.splice(0)) wake();
  }
}
