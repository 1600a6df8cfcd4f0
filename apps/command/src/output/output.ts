import { once } from 'node:events';
import type { Writable } from 'node:stream';
import { codeOf } from '@reeve/base';
import type { Colors } from './colors.ts';
import { controlSequence, plainText, terminalJson, terminalText } from './terminal-text.ts';

/** Moves the cursor home and clears the screen (ECMA-48: CUP, ED). */
const CLEAR = controlSequence('H') + controlSequence('J');

export interface OutputOptions {
  readonly stdout: Writable;
  readonly stderr: Writable;
  /** `json` prints one JSON value per line. */
  readonly format: 'text' | 'json';
  readonly colors: Colors;
  /** The terminal width. Undefined if output is not a terminal, in which case nothing is truncated. */
  readonly columns: number | undefined;
}

/**
 * The output of a command. A reader that closes the pipe (`reeve tasks list | head`) is not an error: `gone` is aborted
 * and later writes are dropped.
 */
export class Output {
  readonly format: 'text' | 'json';
  readonly colors: Colors;
  /** The terminal width. Undefined if output is not a terminal, in which case nothing is truncated. */
  readonly width: number | undefined;
  readonly gone: AbortSignal;
  readonly #stdout: Writable;
  readonly #stderr: Writable;
  /** Whether the terminal cursor is in the middle of a line. */
  #isWithinLine = false;

  constructor(options: OutputOptions) {
    this.format = options.format;
    this.colors = options.colors;
    this.#stdout = options.stdout;
    this.#stderr = options.stderr;
    this.width = options.columns;
    const gone = new AbortController();
    this.gone = gone.signal;
    this.#stdout.on('error', (error) => {
      if (codeOf(error) !== 'EPIPE') throw error;
      gone.abort();
    });
  }

  /** Writes a line with untrusted control characters escaped. Respects backpressure. */
  async line(text: string): Promise<void> {
    await this.#write(terminalText(`${text}\n`));
  }

  /** Clears the screen if output is a terminal. */
  async clear(): Promise<void> {
    if (isTerminal(this.#stdout)) await this.#write(terminalText(CLEAR));
  }

  /** Writes data unchanged to a pipe or file, and with control characters escaped to a terminal. */
  async bytes(data: Uint8Array): Promise<void> {
    await this.#write(isTerminal(this.#stdout) ? asLines(data) : data);
  }

  /** Writes a chunk of text that may end mid-line. Escapes it only for a terminal. */
  async part(text: string): Promise<void> {
    if (text === '') return;
    this.#isWithinLine = isTerminal(this.#stdout) && !text.endsWith('\n');
    await this.#write(isTerminal(this.#stdout) ? plainText(text) : text);
  }

  /** Ends a partial line on a terminal, after the last chunk. */
  async endParts(): Promise<void> {
    if (this.#isWithinLine) await this.part('\n');
  }

  /** Like `bytes`, for standard error. */
  errorBytes(data: Uint8Array): void {
    this.#stderr.write(isTerminal(this.#stderr) ? asLines(data) : data);
  }

  async #write(data: string | Uint8Array): Promise<void> {
    if (this.gone.aborted || this.#stdout.write(data)) return;
    await once(this.#stdout, 'drain', { signal: this.gone }).catch((error: unknown) => {
      if (!this.gone.aborted) throw error;
    });
  }

  /** Writes `value` as one line of JSON. */
  json(value: unknown): Promise<void> {
    return this.#write(`${terminalJson(JSON.stringify(value))}\n`);
  }

  /** Writes `value` in JSON mode, and `text()` otherwise. */
  async show(value: unknown, text: () => string): Promise<void> {
    await (this.format === 'json' ? this.json(value) : this.line(text()));
  }

  /** Writes a warning to standard error, in JSON mode too. */
  readonly warn = (text: string): void => {
    this.#stderr.write(
      this.format === 'text' ? terminalText(`Warning: ${text}\n`) : `${JSON.stringify({ warning: text })}\n`,
    );
  };

  /** Writes a notice to standard error. Does nothing in JSON mode. */
  note(text: string): void {
    if (this.format === 'text') this.#stderr.write(terminalText(`${text}\n`));
  }
}

function isTerminal(stream: Writable): boolean {
  return 'isTTY' in stream && stream.isTTY === true;
}

/** Escapes data for a terminal and ends it with a newline. */
function asLines(data: Uint8Array): string {
  const text = plainText(Buffer.from(data).toString());
  return text === '' || text.endsWith('\n') ? text : `${text}\n`;
}
