import type { Journal } from './journal.ts';
import { JournalClient, type JournalClientOptions } from './journal-client.ts';
import type { JournalAnswer, JournalRequest } from './journal-messages.ts';

export interface JournalChannelOptions extends Pick<JournalClientOptions, 'onSuspend'> {
  /** `call` numbers the requests of the attempt. */
  readonly send: (call: number, request: JournalRequest) => void;
}

/** Matches the worker's replies to the journal requests of a running handler. */
export class JournalChannel {
  readonly journal: Journal;
  readonly #pending = new Map<number, (answer: JournalAnswer) => void>();
  #calls = 0;
  #isClosed = false;

  constructor({ send, onSuspend }: JournalChannelOptions) {
    const ask = (request: JournalRequest) =>
      new Promise<JournalAnswer>((resolve) => {
        if (this.#isClosed) return;
        this.#calls += 1;
        this.#pending.set(this.#calls, resolve);
        send(this.#calls, request);
      });
    this.journal = new JournalClient({ ask, onSuspend });
  }

  onReply(call: number, answer: JournalAnswer): void {
    this.#pending.get(call)?.(answer);
    this.#pending.delete(call);
  }

  /** Pending and later requests never settle. */
  close(): void {
    this.#isClosed = true;
    this.#pending.clear();
  }
}
