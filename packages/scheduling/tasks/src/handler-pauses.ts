import type { QueuePause } from './live-settings.ts';

/** The tree of the configuration that says which handlers are paused. */
export const HANDLER_PAUSES = 'handler-pauses';

/** A longer name does not fit into a key, which has 512 characters: such a handler cannot be paused. */
export const PAUSABLE_BYTES_MAX = 372;

const PLAIN = /^[A-Za-z0-9][A-Za-z0-9._-]*$/;
/** No plain name begins with it. */
const CODED = '_';

/** Where the pause of a handler lies in the configuration. Handlers may be called anything, and keys may not. */
export function toPauseKey(handler: string): string {
  const name = PLAIN.test(handler) ? handler : `${CODED}${Buffer.from(handler).toString('base64url')}`;
  return `${HANDLER_PAUSES}/${name}`;
}

/** The paused handlers by name, from what that tree holds. */
export function parseHandlerPauses(settings: Readonly<Record<string, QueuePause>>): ReadonlyMap<string, QueuePause> {
  return new Map(
    Object.entries(settings).map(([name, pause]) => {
      const handler = name.startsWith(CODED) ? Buffer.from(name.slice(1), 'base64url').toString() : name;
      return [handler, pause] as const;
    }),
  );
}
