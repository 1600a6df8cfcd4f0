import { EXIT_CODES } from '../exit-codes.ts';
import { isSupervised, onStopRequest, sendToParent } from './parent.ts';

/**
 * Signals this close together count as one. systemd signals every process of a service, a terminal signals the whole
 * group, and npm forwards the signals it receives.
 */
export const ONE_SIGNAL_MS_MAX = 300;

/**
 * Returns a signal that is aborted on shutdown, with the signal name as the reason. A second signal exits immediately.
 */
export function stopSignal(): AbortSignal {
  const stop = new AbortController();
  let firstMs = 0;
  const onSignal = (name: NodeJS.Signals) => {
    if (!stop.signal.aborted) {
      firstMs = performance.now();
      stop.abort(name);
    } else if (performance.now() - firstMs > ONE_SIGNAL_MS_MAX) process.exit(EXIT_CODES.interrupted);
  };
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    // A parent `reeve` stops its children in order, even if all of them were signalled.
    process.on(name, () => (isSupervised() ? void sendToParent({ kind: 'signalled' }) : onSignal(name)));
  }
  onStopRequest(() => stop.abort('SIGTERM'));
  return stop.signal;
}
