import { StringDecoder } from 'node:string_decoder';
import type { Output } from '@reeve/command/output/output';

/** Prints a task log from chunks that can end in the middle of a character or line. */
export class LogPrinter {
  readonly #output: Output;
  readonly #taskId: string;
  #decoder = new StringDecoder('utf8');
  /** A trailing CR is held back, because it may be the first half of a CRLF. */
  #held = '';

  constructor(output: Output, taskId: string) {
    this.#output = output;
    this.#taskId = taskId;
  }

  async print(attempt: number, bytes: Buffer): Promise<void> {
    const text = this.#held + this.#decoder.write(bytes);
    this.#held = text.endsWith('\r') ? '\r' : '';
    await this.#write(attempt, this.#held === '' ? text : text.slice(0, -1));
  }

  /** Flushes the rest once the attempt has finished. */
  async end(attempt: number): Promise<void> {
    const rest = this.#held + this.#decoder.end();
    this.#held = '';
    await this.#write(attempt, rest);
    await this.#output.endParts();
  }

  async #write(attempt: number, text: string): Promise<void> {
    if (text === '') return;
    if (this.#output.format === 'json') await this.#output.json({ taskId: this.#taskId, attempt, text });
    else await this.#output.part(text);
  }
}
