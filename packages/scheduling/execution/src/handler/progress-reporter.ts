import { setTimeout } from '@reeve/base/timers';
import { PROGRESS_NOTE_BYTES_MAX } from '@reeve/tasks/task';
import type { HandlerMessage } from '../attempt/messages.ts';

/** How often the worker is told at most, milliseconds, however often the handler says something. */
const PAUSE_MS = 250;

/** Tells the worker how far a handler is. Only the last word matters. */
export class ProgressReporter {
  readonly #n: number;
  readonly #tell: (message: HandlerMessage) => void;
  #last: { readonly fraction: number; readonly note: string } | undefined;
  #toldMs = Number.NEGATIVE_INFINITY;
  #timer: NodeJS.Timeout | undefined;

  constructor(n: number, tell: (message: HandlerMessage) => void) {
    this.#n = n;
    this.#tell = tell;
  }

  /** Never throws: no task is to fail for want of a bar. */
  report(fraction: number, note: unknown): void {
    this.#last = { fraction: clampFraction(fraction), note: typeof note === 'string' ? note : '' };
    const waitMs = this.#toldMs + PAUSE_MS - performance.now();
    if (waitMs <= 0) this.#flush();
    else this.#timer ??= setTimeout(() => this.#flush(), waitMs).unref();
  }

  stop(): void {
    clearTimeout(this.#timer);
  }

  #flush(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#toldMs = performance.now();
    const { fraction, note } = this.#last ?? { fraction: 0, note: '' };
    this.#tell({ kind: 'progress', n: this.#n, fraction, note: toProgressNote(note) });
  }
}

/** How far something is, from 0 to 1, whatever was said. */
export function clampFraction(said: number): number {
  const known = Number.isFinite(said) ? Math.min(1, Math.max(0, said)) : 0;
  return Math.round(known * 10_000) / 10_000;
}

/** The beginning of a text, on one line, in so many bytes as there is room for. */
export function toProgressNote(text: string): string {
  const line = text
    .slice(0, PROGRESS_NOTE_BYTES_MAX)
    .replaceAll(/[\p{Cc}\s]+/gu, ' ')
    .trim();
  const bytes = Buffer.from(line).subarray(0, PROGRESS_NOTE_BYTES_MAX);
  // Half a character at the end is none.
  return bytes.toString().replace(/\uFFFD$/, '');
}
