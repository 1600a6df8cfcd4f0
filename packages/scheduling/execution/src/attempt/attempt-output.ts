import { setTimeout } from '@reeve/base/timers';
import type { HandlerMessage, OutputPiece } from './messages.ts';

/** What is written is sent after so long, milliseconds, or when there is so much of it, characters. */
const PAUSE_MS = 250;
const CHUNK_CHARACTERS = 64 * 1024;

/** Of an attempt that writes more than this, characters, only the end of each pause is sent. */
const WHOLE_CHARACTERS_MAX = 10 * 1024 * 1024;

/** Sends the worker what an attempt writes, in pieces that came at one moment from one stream. */
export class AttemptOutput {
  readonly #n: number;
  readonly #tell: (message: HandlerMessage) => void;
  #pieces: OutputPiece[] = [];
  #characters = 0;
  #sent = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(n: number, tell: (message: HandlerMessage) => void) {
    this.#n = n;
    this.#tell = tell;
  }

  write(stream: OutputPiece['stream'], text: string): void {
    const at = Date.now();
    const last = this.#pieces.at(-1);
    if (last?.stream === stream && last.at === at) this.#pieces.splice(-1, 1, { at, stream, text: last.text + text });
    else this.#pieces.push({ at, stream, text });
    this.#characters += text.length;
    if (this.#characters < CHUNK_CHARACTERS) this.#timer ??= setTimeout(() => this.flush(), PAUSE_MS).unref();
    else if (this.#sent < WHOLE_CHARACTERS_MAX) this.flush();
    else this.#forgetOldest();
  }

  /** Sends what waits. */
  flush(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (this.#pieces.length === 0) return;
    this.#sent += this.#characters;
    this.#tell({ kind: 'output', n: this.#n, pieces: this.#pieces });
    this.#pieces = [];
    this.#characters = 0;
  }

  #forgetOldest(): void {
    this.#timer ??= setTimeout(() => this.flush(), PAUSE_MS).unref();
    while (this.#characters > CHUNK_CHARACTERS) {
      const [{ text, ...piece } = { at: 0, stream: 'log', text: '' } as const] = this.#pieces;
      const surplus = this.#characters - CHUNK_CHARACTERS;
      if (text.length > surplus) this.#pieces[0] = { ...piece, text: text.slice(surplus) };
      else this.#pieces.shift();
      this.#characters -= Math.min(text.length, surplus);
    }
  }
}
