import { setInterval } from '@reeve/base/timers';

/** How often it is looked whether a handler holds up its neighbours, and for how long it must, milliseconds. */
const LOOK_MS = 500;
const STALL_MS = 1_000;

/** Notices that something computes for long: all others in this process stand still meanwhile. */
export class StallWatch {
  readonly #onStall: (ms: number) => void;
  #timer: NodeJS.Timeout | undefined;
  #lookedMs = 0;

  constructor(onStall: (ms: number) => void) {
    this.#onStall = onStall;
  }

  start(): void {
    if (this.#timer !== undefined) return;
    this.#lookedMs = performance.now();
    this.#timer = setInterval(() => this.#look(), LOOK_MS);
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #look(): void {
    const nowMs = performance.now();
    const heldMs = Math.round(nowMs - this.#lookedMs - LOOK_MS);
    this.#lookedMs = nowMs;
    if (heldMs >= STALL_MS) this.#onStall(heldMs);
  }
}
