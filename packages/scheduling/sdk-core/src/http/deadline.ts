import { onAbort } from '@reeve/base/signals';
import { setTimeout, sleep } from '@reeve/base/timers';
import type { CallOptions } from '../connection/call.ts';
import { ReeveError, type ReeveFacts } from '../reeve-error.ts';
import { requireMilliseconds, requireSignal } from '../submit/argument-checks.ts';

/** The timeout and abort signal of one operation. Dispose of it at the end, so that no timer is left. */
export class Deadline {
  /** Why the operation has not succeeded so far. */
  obstacle: ReeveError | undefined;
  readonly #ended = new AbortController();
  readonly #options: CallOptions;
  readonly #timer: ReturnType<typeof setTimeout> | undefined;
  readonly #release: (() => void) | undefined;

  constructor(options: CallOptions) {
    const { signal, timeoutMs = Number.POSITIVE_INFINITY } = options;
    requireSignal(signal);
    requireMilliseconds(timeoutMs, 'timeoutMs');
    this.#options = options;
    const end = () => this.#ended.abort();
    this.#timer = timeoutMs === Number.POSITIVE_INFINITY ? undefined : setTimeout(end, timeoutMs);
    this.#release = signal && onAbort(signal, end);
    if (signal?.aborted) end();
  }

  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  /** @throws ReeveError `aborted`, `deadline_exceeded` */
  check(): void {
    if (!this.signal.aborted) return;
    const { signal, timeoutMs } = this.#options;
    if (signal?.aborted) throw new ReeveError({ code: 'aborted' }, 'The operation was aborted.');
    const cause = this.obstacle;
    const message = `Timed out after ${timeoutMs} ms${cause ? `: ${cause.message}` : '.'}`;
    const facts: ReeveFacts = { ...cause?.facts, code: 'deadline_exceeded' };
    throw new ReeveError(facts, message, cause && { cause });
  }

  async pause(ms: number): Promise<void> {
    await sleep(ms, { signal: this.signal }).catch(() => this.check());
  }

  dispose(): void {
    clearTimeout(this.#timer);
    this.#release?.();
  }
}
