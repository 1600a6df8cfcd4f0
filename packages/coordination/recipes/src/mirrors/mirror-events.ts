import type { Znode } from '@reeve/client';

/**
 * `listing`: loading, at the start or after a reconnect. `ready`: up to date. `stale`: disconnected, and serving the
 * last known data. `lost`: the session ended, or the server rejected a request. `stopped`: `stop` was called. The last
 * two states are terminal.
 */
export type MirrorState = 'idle' | 'listing' | 'ready' | 'stale' | 'lost' | 'stopped';

/** A change in a mirror's connection state. */
export type MirrorStateEvent =
  /** The mirror is up to date. Emitted again after each reconnect. */
  | { readonly kind: 'ready' }
  /** The connection was lost. Missed changes are emitted before the next `ready`. */
  | { readonly kind: 'stale' }
  | { readonly kind: 'lost'; readonly cause: unknown };

/** Whether a mirror caches znode data or only paths. */
export type DataChoice = 'kept' | 'ignored';

/** A cached znode: its data and its stat as of the last data change, or `undefined` if data is ignored. */
export type Shown<D extends DataChoice> = D extends 'kept' ? Znode : undefined;

/** Events emitted by a mirror, in server order. A parent is created before its children and deleted after them. */
export type MirrorEvent<D extends DataChoice = DataChoice> =
  | { readonly kind: 'created'; readonly path: string; readonly znode: Shown<D> }
  /** The znode's data was set. */
  | {
      readonly kind: 'changed';
      readonly path: string;
      readonly znode: Shown<D>;
      readonly before: Shown<D>;
    }
  | { readonly kind: 'deleted'; readonly path: string; readonly before: Shown<D> }
  | MirrorStateEvent;
