import type { QueuePause } from './live-settings.ts';

/** The configuration subtree of paused handlers. */
export const HANDLER_PAUSES = 'handler-pauses';

/** A handler with a longer name cannot be paused, because a config key has at most 512 characters. */
export const PAUSABLE_BYTES_MAX = 372;

const PLAIN = /^[A-Za-z0-9][A-Za-z0-9._-]*$/;
/** The prefix of encoded names. No plain name starts with it. */
const CODED = '_';

/** Returns the config key of a handler's pause. Handler names are encoded if they are not valid in a key. */
export function toPauseKey(handler: string): string {
  const name = PLAIN.test(handler) ? handler : `${CODED}${Buffer.from(handler).toString('base64url')}`;
  return `${HANDLER_PAUSES}/${name}`;
}

/** Decodes the subtree into pauses by handler name. */
export function parseHandlerPauses(settings: Readonly<Record<string, QueuePause>>): ReadonlyMap<string, QueuePause> {
  return new Map(
    Object.entries(settings).map(([name, pause]) => {
      const handler = name.startsWith(CODED) ? Buffer.from(name.slice(1), 'base64url').toString() : name;
      return [handler, pause] as const;
    }),
  );
}
