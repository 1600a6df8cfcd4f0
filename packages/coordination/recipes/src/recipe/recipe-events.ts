import { recipeError } from './recipe-error.ts';

/** Default for `waitingMax`. */
const WAITING_MAX = 1_024;

export interface HubOptions {
  /** Maximum number of buffered events per iterator. Default: 1,024. */
  readonly waitingMax?: number;
}

/**
 * The event stream of a recipe, consumed with `subscribe` or `for await`. Events are not replayed, so subscribe or
 * start iterating before calling `start`.
 *
 * Iteration ends when the recipe ends. An iterator that falls too far behind (1,024 events for most recipes) throws
 * `events_overflow`.
 *
 * @example
 * for await (const event of election.events) console.log(event.kind);
 */
export interface RecipeEvents<E> extends AsyncIterable<E> {
  /** Calls `listener` synchronously with each event. Returns a function that unsubscribes. */
  subscribe(listener: (event: E) => void): () => void;
}

/** The emitting side of `RecipeEvents`. */
export class EventHub<E> implements RecipeEvents<E> {
  readonly #path: string;
  readonly #waitingMax: number;
  readonly #listeners = new Set<(event: E) => void>();
  readonly #onEnd = new Set<() => void>();
  #ended = false;

  /** @param path the recipe's path, for error messages */
  constructor(path: string, { waitingMax = WAITING_MAX }: HubOptions = {}) {
    this.#path = path;
    this.#waitingMax = waitingMax;
  }

  subscribe(listener: (event: E) => void): () => void {
    // Wrap the listener, so that subscribing twice creates two subscriptions.
    const own = (event: E) => listener(event);
    this.#listeners.add(own);
    return () => this.#listeners.delete(own);
  }

  /** Emits an event. A listener's error becomes an uncaught exception and does not affect other listeners. */
  emit(event: E): void {
    for (const listener of [...this.#listeners]) {
      try {
        listener(event);
      } catch (error) {
        process.nextTick(() => {
          throw error;
        });
      }
    }
  }

  /** Ends the stream and all iterations. Idempotent. */
  end(): void {
    this.#ended = true;
    this.#listeners.clear();
    for (const end of [...this.#onEnd]) end();
  }

  [Symbol.asyncIterator](): AsyncIterator<E, undefined> {
    const buffer = new EventBuffer<E>();
    let over = this.#ended;
    let overflowed = false;
    let wake = () => {};
    const unsubscribe = this.subscribe((event) => {
      if (buffer.count < this.#waitingMax) buffer.add(event);
      else overflowed = true;
      wake();
    });
    const end = () => {
      over = true;
      unsubscribe();
      this.#onEnd.delete(end);
      wake();
    };
    this.#onEnd.add(end);
    const next = async (): Promise<IteratorResult<E, undefined>> => {
      while (buffer.count === 0 && !over && !overflowed) {
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
      if (buffer.count > 0) return { value: buffer.take(), done: false };
      end();
      if (overflowed) throw recipeError('events_overflow', this.#path);
      return { value: undefined, done: true };
    };
    return {
      next,
      return: async () => {
        buffer.clear();
        end();
        return { value: undefined, done: true };
      },
    };
  }
}

/** A FIFO buffer with amortized constant-time removal, unlike `Array.shift`. */
class EventBuffer<E> {
  #events: E[] = [];
  #taken = 0;

  get count(): number {
    return this.#events.length - this.#taken;
  }

  add(event: E): void {
    this.#events.push(event);
  }

  take(): E {
    const event = this.#events[this.#taken] as E;
    this.#taken += 1;
    if (this.#taken * 2 >= this.#events.length) {
      this.#events = this.#events.slice(this.#taken);
      this.#taken = 0;
    }
    return event;
  }

  clear(): void {
    this.#events = [];
    this.#taken = 0;
  }
}
