import { setTimeout } from '@reeve/base/timers';
import { PROGRESS_NOTE_BYTES_MAX } from '@reeve/tasks/task';
import type { HandlerMessage } from '../attempt/messages.ts';

/** Minimum interval between two messages to the worker. */
const INTERVAL_MS = 250;

/** Throttles a handler's progress updates. The latest update wins. */
export class ProgressReporter {
  readonly #n: number;
  readonly #send: (message: HandlerMessage) => void;
  #last: { readonly fraction: number; readonly note: string } | undefined;
  #sentMs = Number.NEGATIVE_INFINITY;
  #timer: NodeJS.Timeout | undefined;

  constructor(n: number, send: (message: HandlerMessage) => void) {
    this.#n = n;
    this.#send = send;
  }

  /** Never throws: bad progress values must not fail a task. */
  report(fraction: number, note: unknown): void {
    this.#last = { fraction: clampFraction(fraction), note: typeof note === 'string' ? note : '' };
    const waitMs = this.#sentMs + INTERVAL_MS - performance.now();
    if (waitMs <= 0) this.#flush();
    else this.#timer ??= setTimeout(() => this.#flush(), waitMs).unref();
  }

  stop(): void {
    clearTimeout(this.#timer);
  }

  #flush(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#sentMs = performance.now();
    const { fraction, note } = this.#last ?? { fraction: 0, note: '' };
    this.#send({ kind: 'progress', n: this.#n, fraction, note: toProgressNote(note) });
  }
}

/** Clamps to the range 0 to 1, with four decimals. */
export function clampFraction(fraction: number): number {
  const clamped = Number.isFinite(fraction) ? Math.min(1, Math.max(0, fraction)) : 0;
  return Math.round(clamped * 10_000) / 10_000;
}

/** Reduces a text to one line within the size limit of a note. */
export function toProgressNote(text: string): string {
  const line = text
    .slice(0, PROGRESS_NOTE_BYTES_MAX)
    .replaceAll(/[\p{Cc}\s]+/gu, ' ')
    .trim();
  const bytes = Buffer.from(line).subarray(0, PROGRESS_NOTE_BYTES_MAX);
  // The cut may have split a character.
  return bytes.toString().replace(/\uFFFD$/, '');
}
