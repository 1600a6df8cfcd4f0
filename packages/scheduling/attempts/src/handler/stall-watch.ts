import { setInterval } from '@reeve/base/timers';

/** The sampling interval, and the delay that counts as a stall. */
const SAMPLE_MS = 500;
const STALL_MS = 1_000;

/** Detects a blocked event loop, which pauses every attempt in the process. */
export class StallWatch {
  readonly #onStall: (ms: number) => void;
  #timer: NodeJS.Timeout | undefined;
  #sampledMs = 0;

  constructor(onStall: (ms: number) => void) {
    this.#onStall = onStall;
  }

  start(): void {
    if (this.#timer !== undefined) return;
    this.#sampledMs = performance.now();
    this.#timer = setInterval(() => this.#sample(), SAMPLE_MS);
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #sample(): void {
    const nowMs = performance.now();
    const blockedMs = Math.round(nowMs - this.#sampledMs - SAMPLE_MS);
    this.#sampledMs = nowMs;
    if (blockedMs >= STALL_MS) this.#onStall(blockedMs);
  }
}
