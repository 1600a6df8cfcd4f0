import { EventReader, invariant } from '@reeve/base';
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
    const reader = new EventReader<E>({
      limit: this.#waitingMax,
      toOverflowError: () => recipeError('events_overflow', this.#path),
      onEnd: () => {
        unsubscribe();
        this.#onEnd.delete(end);
      },
    });
    const unsubscribe = this.subscribe((event) => reader.push(event));
    const end = () => reader.end();
    if (this.#ended) end();
    else this.#onEnd.add(end);
    return reader;
  }

  /** Returns the converted events of another recipe, which end with them. `undefined` drops an event. */
  static map<E, T>(source: RecipeEvents<E>, convert: (event: E) => T | undefined): RecipeEvents<T> {
    invariant(source instanceof EventHub, 'the events of a recipe come from an EventHub');
    const hub = new EventHub<T>(source.#path, { waitingMax: source.#waitingMax });
    source.subscribe((event: E) => {
      const converted = convert(event);
      if (converted !== undefined) hub.emit(converted);
    });
    source.#onEnd.add(() => hub.end());
    return hub;
  }
}
