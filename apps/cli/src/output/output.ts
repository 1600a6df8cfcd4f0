import { once } from 'node:events';
import type { Writable } from 'node:stream';
import { codeOf } from '@reeve/base';
import type { Colors } from './colors.ts';
import { controlSequence, plainText, terminalJson, terminalText } from './terminal-text.ts';

/** Moves to the upper left corner and clears what is below (ECMA-48: CUP, ED). */
const CLEAR = controlSequence('H') + controlSequence('J');

/** What an output writes to, and for whom. */
export interface OutputOptions {
  readonly stdout: Writable;
  readonly stderr: Writable;
  /** `text` for people, `json` for programs: one JSON value per line. */
  readonly format: 'text' | 'json';
  readonly colors: Colors;
  /** The width of the terminal; undefined when nobody looks, so nothing is cut. */
  readonly columns: number | undefined;
}

/**
 * What a command says on standard output. A reader that goes away (`reeve tasks list | head`) is no error: `gone`
 * fires, and what is written afterwards is dropped.
 */
export class Output {
  readonly format: 'text' | 'json';
  readonly colors: Colors;
  /** The width of the terminal; undefined when nobody looks, so nothing is cut. */
  readonly width: number | undefined;
  readonly gone: AbortSignal;
  readonly #stdout: Writable;
  readonly #stderr: Writable;
  /** On a terminal, where the cursor is behind a part of a line. */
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

  /** Writes a line of a list or message, in which the text of others stays text; resolves once the reader keeps up. */
  async line(text: string): Promise<void> {
    await this.#write(terminalText(`${text}\n`));
  }

  /** Clears the terminal, where there is one. */
  async clear(): Promise<void> {
    if (isTerminal(this.#stdout)) await this.#write(terminalText(CLEAR));
  }

  /** Writes data: byte by byte for programs, as text that no terminal obeys for people. */
  async bytes(data: Uint8Array): Promise<void> {
    await this.#write(isTerminal(this.#stdout) ? asLines(data) : data);
  }

  /** Writes a part of a longer text, which may end within a line: as it is for programs, as text for people. */
  async part(text: string): Promise<void> {
    if (text === '') return;
    this.#isWithinLine = isTerminal(this.#stdout) && !text.endsWith('\n');
    await this.#write(isTerminal(this.#stdout) ? plainText(text) : text);
  }

  /** After the last part: what comes next on a terminal is not to share a line with it. */
  async endParts(): Promise<void> {
    if (this.#isWithinLine) await this.part('\n');
  }

  /** Writes what a command left on its standard error to ours, like `bytes`. */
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

  /** Writes `value` for programs, or the lines of `text` for people. */
  async show(value: unknown, text: () => string): Promise<void> {
    await (this.format === 'json' ? this.json(value) : this.line(text()));
  }

  /** A remark for people beside the output, on standard error. */
  note(text: string): void {
    if (this.format === 'text') this.#stderr.write(terminalText(`${text}\n`));
  }
}

function isTerminal(stream: Writable): boolean {
  return 'isTTY' in stream && stream.isTTY === true;
}

/** Data for a terminal, which what comes next is not to share a line with. */
function asLines(data: Uint8Array): string {
  const text = plainText(Buffer.from(data).toString());
  return text === '' || text.endsWith('\n') ? text : `${text}\n`;
}
