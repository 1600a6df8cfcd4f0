import { setTimeout } from '@reeve/base/timers';
import { quoteValue } from '@reeve/sdk-core/in-handler';
import { hasTextToken } from '@reeve/tasks/encrypted';
import { PROGRESS_NOTE_BYTES_MAX } from '@reeve/tasks/task';
import type { HandlerMessage } from '../attempt/messages.ts';

/** Minimum interval between two messages to the worker. */
const INTERVAL_MS = 250;
/** A sum of fractions can end slightly outside the range. */
const TOLERANCE = 1e-6;

/** Two tokens with the longest key id. */
const ENCRYPTED_NOTE_LENGTH_MAX = 420;

export const PROGRESS_ADVICE = 'Pass a number from 0 to 1, such as 0.5 for 50%.';

/** Throttles a handler's progress updates. The latest update wins. */
export class ProgressReporter {
  readonly #n: number;
  readonly #send: (message: HandlerMessage) => void;
  #last: { readonly fraction: number; readonly note: string } | undefined;
  #sentMs = Number.NEGATIVE_INFINITY;
  #timer: NodeJS.Timeout | undefined;
  #onInvalid: ((problem: string) => void) | undefined;

  /** @param onInvalid called for the first value that is not a fraction */
  constructor(n: number, send: (message: HandlerMessage) => void, onInvalid: (problem: string) => void) {
    this.#onInvalid = onInvalid;
    this.#n = n;
    this.#send = send;
  }

  /** Never throws: bad progress values must not fail a task. */
  report(fraction: number, note: unknown): void {
    if (!Number.isFinite(fraction) || fraction < -TOLERANCE || fraction > 1 + TOLERANCE) {
      this.#onInvalid?.(
        `progress(${quoteValue(fraction)}) is shown as ${clampFraction(fraction) * 100}%. ${PROGRESS_ADVICE}`,
      );
      this.#onInvalid = undefined;
    }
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
  // An HTTP worker has cut an encrypted note itself.
  if (hasTextToken(text)) return text.length <= ENCRYPTED_NOTE_LENGTH_MAX ? text : '';
  const line = text
    .slice(0, PROGRESS_NOTE_BYTES_MAX)
    .replaceAll(/[\p{Cc}\s]+/gu, ' ')
    .trim();
  const bytes = Buffer.from(line).subarray(0, PROGRESS_NOTE_BYTES_MAX);
  // The cut may have split a character.
  return bytes.toString().replace(/\uFFFD$/, '');
}
