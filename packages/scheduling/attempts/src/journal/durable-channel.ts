import { DurableClient, type DurableClientOptions } from './durable-client.ts';
import type { DurableAnswer, DurableRequest } from './durable-messages.ts';
import type { Journal } from './journal.ts';

export interface DurableChannelOptions extends Pick<DurableClientOptions, 'onSuspend'> {
  /** `call` numbers the requests of the attempt. */
  readonly send: (call: number, request: DurableRequest) => void;
}

/** Matches the worker's replies to the requests of a running durable handler. */
export class DurableChannel {
  readonly journal: Journal;
  readonly #pending = new Map<number, (answer: DurableAnswer) => void>();
  #calls = 0;
  #isClosed = false;

  constructor({ send, onSuspend }: DurableChannelOptions) {
    const ask = (request: DurableRequest) =>
      new Promise<DurableAnswer>((resolve) => {
        if (this.#isClosed) return;
        this.#calls += 1;
        this.#pending.set(this.#calls, resolve);
        send(this.#calls, request);
      });
    this.journal = new DurableClient({ ask, onSuspend });
  }

  onReply(call: number, answer: DurableAnswer): void {
    this.#pending.get(call)?.(answer);
    this.#pending.delete(call);
  }

  /** Pending and later requests never settle. */
  close(): void {
    this.#isClosed = true;
    this.#pending.clear();
  }
}
