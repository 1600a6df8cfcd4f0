import { constants } from 'node:os';
import { type AttemptResult, excuseAfterSignal } from '@reeve/attempts/attempt';
import { sleep } from '@reeve/base/timers';

const STOP_SIGNALS = ['SIGTERM', 'SIGINT', 'SIGHUP'] as const;

/** The maximum delay between the signals when all processes of a service are stopped. */
const SIGNAL_SKEW_MS = 200;

/**
 * Makes a runner ignore stop signals. A service manager such as systemd may signal every process of the service. The
 * worker gets the signal too, and decides what happens to its runners.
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

  /** Excuses a failure that follows a stop signal. */
  adjustResult(result: AttemptResult): AttemptResult {
    return excuseAfterSignal(result, this.#lastMs);
  }

  /** The same for a command, which may receive its signal before the runner does. */
  async adjustCommandResult(result: AttemptResult): Promise<AttemptResult> {
    if (wasSignalled(result)) await sleep(SIGNAL_SKEW_MS);
    return this.adjustResult(result);
  }
}

/** Whether a command died of a stop signal, or exited with the shell's code for one. */
function wasSignalled(result: AttemptResult): boolean {
  if (result.kind === 'succeeded' || result.error.code !== 'command_failed') return false;
  const { signal, exitCode } = result.error;
  return STOP_SIGNALS.some((name) => signal === name || exitCode === 128 + constants.signals[name]);
}
