import { setTimeout } from '@reeve/base/timers';
import type { ReplayPosition } from '@reeve/tasks';
import type { HandlerMessage, OutputPiece } from './messages.ts';

/** Output is sent after this delay, or when this many characters are buffered. */
const FLUSH_INTERVAL_MS = 250;
const CHUNK_CHARACTERS = 64 * 1024;

/** Beyond this total, only the last chunk of each interval is sent. */
const WHOLE_CHARACTERS_MAX = 10 * 1024 * 1024;

/** Buffers an attempt's output and sends it to the worker, in pieces by stream and timestamp. */
export class AttemptOutput {
  readonly #n: number;
  readonly #send: (message: HandlerMessage) => void;
  readonly #place: ((text: string) => ReplayPosition | undefined) | undefined;
  #pieces: OutputPiece[] = [];
  #characters = 0;
  #sent = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(
    n: number,
    send: (message: HandlerMessage) => void,
    place?: (text: string) => ReplayPosition | undefined,
  ) {
    this.#n = n;
    this.#send = send;
    this.#place = place;
  }

  write(stream: OutputPiece['stream'], text: string): void {
    const at = Date.now();
    const last = this.#pieces.at(-1);
    const replay = this.#place?.(text);
    if (replay !== undefined) this.#pieces.push({ at, stream, text, replay });
    else if (last?.stream === stream && last.at === at && last.replay === undefined)
      this.#pieces.splice(-1, 1, { at, stream, text: last.text + text });
    else this.#pieces.push({ at, stream, text });
    this.#characters += text.length;
    if (this.#characters < CHUNK_CHARACTERS) this.#timer ??= setTimeout(() => this.flush(), FLUSH_INTERVAL_MS).unref();
    else if (this.#sent < WHOLE_CHARACTERS_MAX) this.flush();
    else this.#dropOldest();
  }

  flush(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (this.#pieces.length === 0) return;
    this.#sent += this.#characters;
    this.#send({ kind: 'output', n: this.#n, pieces: this.#pieces });
    this.#pieces = [];
    this.#characters = 0;
  }

  #dropOldest(): void {
    this.#timer ??= setTimeout(() => this.flush(), FLUSH_INTERVAL_MS).unref();
    while (this.#characters > CHUNK_CHARACTERS) {
      const [{ text, ...piece } = { at: 0, stream: 'log', text: '' } as const] = this.#pieces;
      const surplus = this.#characters - CHUNK_CHARACTERS;
      if (text.length > surplus) this.#pieces[0] = { ...piece, text: text.slice(surplus) };
      else this.#pieces.shift();
      this.#characters -= Math.min(text.length, surplus);
    }
  }
}
