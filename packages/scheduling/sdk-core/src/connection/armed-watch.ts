import type { Coordination, RequestOptions, WatchListener } from '@reeve/client';
import { isLive } from './reconnecting-client.ts';

/** A recursive watch, which ends with the session of its client. */
export interface ArmedWatch {
  hasEnded(): boolean;
  disarm(): Promise<void>;
}

export interface ArmOptions {
  readonly path: string;
  readonly request: RequestOptions;
  readonly onEvent: WatchListener;
  /** Called after a reconnect. The watch survives, but events in between are lost. */
  readonly onGap: () => void;
  /** Called when the session has ended, and the watch with it. */
  readonly onEnd: () => void;
}

export async function armWatch(client: Coordination, options: ArmOptions): Promise<ArmedWatch> {
  let ended = false;
  const watch = await client.watch(options.path, 'persistent_recursive', options.onEvent, options.request);
  const stopEnd = onSessionEnd(client, () => {
    ended = true;
    options.onEnd();
  });
  const stopGap = client.onSession(({ to }) => {
    if (to === 'connected') options.onGap();
  });
  const disarm = async () => {
    stopEnd();
    stopGap();
    // Closing fails if the session has ended, which also removed the watch.
    await watch.close().catch(() => {});
  };
  return { hasEnded: () => ended, disarm };
}

/** Calls `listener` when the session ends. Returns a function that unsubscribes. */
export function onSessionEnd(client: Coordination, listener: () => void): () => void {
  if (!isLive(client.state)) listener();
  return client.onSession(({ to }) => {
    if (!isLive(to)) listener();
  });
}
