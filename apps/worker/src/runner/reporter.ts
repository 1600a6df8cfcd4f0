import { writeSync } from 'node:fs';
import { codeOf } from '@reeve/base';
import type { LedgerWriter } from '../protocol/ledger.ts';
import type { FromRunner } from '../protocol/messages.ts';

/** Reports are batched for at most this time and count. */
const WAIT_MS = 1;
const COUNT_MAX = 32;

/**
 * Sends reports to the worker in batches. Writes are synchronous, so that an exit loses nothing. Unsent reports are
 * copied to the ledger before any user code runs.
 */
export class Reporter {
  readonly #descriptor: number;
  readonly #ledger: LedgerWriter | undefined;
  #pending = '';
  #count = 0;
  #pendingSince = 0;
  #unlogged = '';
  #scheduled = false;

  constructor(descriptor: number, ledger?: LedgerWriter) {
    this.#descriptor = descriptor;
    this.#ledger = ledger;
  }

  /** Sends a report by the end of this turn of the event loop. */
  report(message: FromRunner): void {
    this.#add(`${JSON.stringify(message)}\n`);
  }

  /** Reports a success whose result is already serialized. */
  succeeded({ n, at, ms }: { n: number; at: number; ms: number }, json: string | undefined): void {
    const result = json === undefined ? '' : `,"result":${json}`;
    this.#add(`{"kind":"succeeded","n":${n},"at":${at},"ms":${ms}${result}}\n`);
  }

  /** Sends a message at once. It bypasses the ledger, so it must not affect an attempt's result. */
  sendNow(message: FromRunner): void {
    this.flush();
    writeAll(this.#descriptor, `${JSON.stringify(message)}\n`);
  }

  #add(line: string): void {
    if (this.#count === 0) this.#pendingSince = performance.now();
    this.#pending += line;
    this.#unlogged += line;
    this.#count += 1;
    if (this.#count >= COUNT_MAX || performance.now() - this.#pendingSince > WAIT_MS) this.flush();
    else this.#schedule();
  }

  /** Records in the ledger only that attempt `n` starts, after all earlier reports. */
  started(n: number, at: number): void {
    if (this.#ledger === undefined) return;
    if (this.#ledger.isFull) {
      this.flush();
      this.#ledger.restart(n - 1);
    }
    this.#ledger.append(`${this.#unlogged}{"kind":"started","n":${n},"at":${at}}\n`);
    this.#unlogged = '';
  }

  flush(): void {
    if (this.#count === 0) return;
    writeAll(this.#descriptor, this.#pending);
    this.#pending = '';
    this.#unlogged = '';
    this.#count = 0;
  }

  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      this.flush();
    });
  }
}

function writeAll(descriptor: number, text: string): void {
  const bytes = Buffer.from(text);
  try {
    for (let written = 0; written < bytes.length;) written += writeSync(descriptor, bytes, written);
  } catch (error) {
    // EPIPE means that the worker is gone.
    if (codeOf(error) !== 'EPIPE') throw error;
  }
}
