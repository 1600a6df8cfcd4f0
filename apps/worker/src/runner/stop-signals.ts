import { constants } from 'node:os';
import { sleep } from '@reeve/base/timers';
import { type AttemptResult, excuseAfterSignal } from '@reeve/execution/runtime';

const STOP_SIGNALS = ['SIGTERM', 'SIGINT', 'SIGHUP'] as const;

/** Whoever stops all processes of a service sends them their signals so close together, milliseconds. */
const APART_MS_MAX = 200;

/**
 * The signals to stop that a runner lets pass. Whoever stops a service may send them to all of its processes, as systemd
 * does: what becomes of a runner is decided by its worker, which has had the signal too, and without which it ends anyway.
 */
export class StopSignals {
  #lastMs = Number.NEGATIVE_INFINITY;

  constructor() {
    for (const signal of STOP_SIGNALS) {
      process.on(signal, () => {
        this.#lastMs = performance.now();
      });
    }
  }

  /** What an attempt came to, in view of the last signal. */
  adjustResult(outcome: AttemptResult): AttemptResult {
    return excuseAfterSignal(outcome, this.#lastMs);
  }

  /** The same for a command, which may have been sent its signal before us. */
  async adjustCommandResult(outcome: AttemptResult): Promise<AttemptResult> {
    if (wasSignalled(outcome)) await sleep(APART_MS_MAX);
    return this.adjustResult(outcome);
  }
}

/** Whether a command ended by a signal to stop, or says so as shells do. */
function wasSignalled(outcome: AttemptResult): boolean {
  if (outcome.kind === 'succeeded' || outcome.error.code !== 'command_failed') return false;
  const { signal, exitCode } = outcome.error;
  return STOP_SIGNALS.some((name) => signal === name || exitCode === 128 + constants.signals[name]);
}
