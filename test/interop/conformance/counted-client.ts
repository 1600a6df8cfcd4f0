import type { Client } from '@reeve/client';

/** A client and its number of session listeners. */
export interface CountedClient {
  readonly client: Client;
  readonly listeners: () => number;
}

/** Counts session listeners, because a stopped recipe must remove its own. */
export function counted(client: Client): CountedClient {
  const listening = new Set<() => void>();
  const onSession: Client['onSession'] = (listener) => {
    const stop = client.onSession(listener);
    listening.add(stop);
    return () => {
      listening.delete(stop);
      stop();
    };
  };
  const seen = new Proxy(client, {
    get(target, name) {
      if (name === 'onSession') return onSession;
      const value = Reflect.get(target, name, target);
      // Methods are bound to the real client, because private fields do not work through a proxy.
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
  return { client: seen, listeners: () => listening.size };
}
