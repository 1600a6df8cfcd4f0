/** A signal's listeners, and the one event listener that calls them. */
interface Subscribers {
  readonly listeners: Set<() => void>;
  readonly dispatch: () => void;
}

/**
 * Multiplexes listeners onto one event listener per signal. Adding a native listener takes linear time, and Node.js
 * warns of a leak after ten.
 */
const subscribersBySignal = new WeakMap<AbortSignal, Subscribers>();

/** Calls `listener` when `signal` aborts. Returns a function that unsubscribes. Scales to many listeners. */
export function onAbort(signal: AbortSignal, listener: () => void): () => void {
  const subscribers = subscribersBySignal.get(signal) ?? subscribe(signal);
  const { listeners, dispatch } = subscribers;
  listeners.add(listener);
  return () => {
    if (!listeners.delete(listener) || listeners.size > 0) return;
    // Node.js retains a signal while it has listeners.
    signal.removeEventListener('abort', dispatch);
    subscribersBySignal.delete(signal);
  };
}

function subscribe(signal: AbortSignal): Subscribers {
  const listeners = new Set<() => void>();
  const dispatch = () => {
    for (const listener of listeners) listener();
  };
  signal.addEventListener('abort', dispatch, { once: true });
  const subscribers = { listeners, dispatch };
  subscribersBySignal.set(signal, subscribers);
  return subscribers;
}
