import { EventReader } from '@reeve/base';
import { clientError } from '../client-error.ts';
import type { Watch, WatchedEvent, WatchListener } from '../coordination.ts';

/** Maximum number of buffered events per iterator. On overflow the iterator throws `watch_overflow`. */
const EVENTS_MAX = 16_384;

/** One subscription to a persistent watch: a listener and any number of async iterators. */
export class WatchHandle implements Watch {
  readonly #listener: WatchListener;
  readonly #close: () => Promise<void>;
  readonly #readers = new Set<EventReader<WatchedEvent>>();
  #ended = false;
  #closing: Promise<void> | undefined;

  constructor(listener: WatchListener, close: () => Promise<void>) {
    this.#listener = listener;
    this.#close = close;
  }

  /** Delivers an event to the listener and all iterators. */
  readonly deliver: WatchListener = (event) => {
    if (this.#ended) return;
    for (const reader of this.#readers) reader.push(event);
    this.#listener(event);
  };

  /** Stops delivery. Iterators finish after yielding their buffered events. */
  end(): void {
    this.#ended = true;
    for (const reader of this.#readers) reader.end();
  }

  close(): Promise<void> {
    if (this.#ended) return this.#closing ?? Promise.resolve();
    this.end();
    this.#closing = this.#close();
    return this.#closing;
  }

  [Symbol.asyncIterator](): AsyncIterator<WatchedEvent> {
    const reader: EventReader<WatchedEvent> = new EventReader({
      limit: EVENTS_MAX,
      toOverflowError: () => clientError({ code: 'watch_overflow', outcome: 'failed', op: 'watch' }),
      onEnd: () => this.#readers.delete(reader),
    });
    if (this.#ended) reader.end();
    else this.#readers.add(reader);
    return reader;
  }
}
