import { type Codec, int, record, ustring } from './jute.ts';

/** The wire value of each event type. */
export const EVENT_TYPES = {
  none: -1,
  created: 1,
  deleted: 2,
  data_changed: 3,
  children_changed: 4,
  data_watch_removed: 5,
  child_watch_removed: 6,
  persistent_watch_removed: 7,
} as const;

/** The type of a watch event (`Watcher.Event.EventType`). `none` is a connection state change. */
export type WatchEventType = keyof typeof EVENT_TYPES;

const names = new Map<number, WatchEventType>(
  Object.entries(EVENT_TYPES).map(([name, code]) => [code, name as WatchEventType] as const),
);

/** `KeeperState.SyncConnected`. */
export const SYNC_CONNECTED = 3;

export interface WatchEvent {
  readonly type: WatchEventType;
  /** A `Watcher.Event.KeeperState`. Normally `SYNC_CONNECTED`. */
  readonly state: number;
  readonly path: string;
}

const eventType: Codec<WatchEventType> = {
  bytesMin: 4,
  encode: (writer, value) => writer.int(EVENT_TYPES[value]),
  decode(reader) {
    const code = reader.int();
    const name = names.get(code);
    if (name === undefined) throw reader.malformed(`unknown event type ${code}`);
    return name;
  },
};

/** jute `WatcherEvent`. */
export const watchEvent: Codec<WatchEvent> = record({ type: eventType, state: int, path: ustring });

/** The two modes of addWatch (AddWatchMode). */
export const ADD_WATCH_MODES = { persistent: 0, persistent_recursive: 1 } as const;
export type AddWatchMode = keyof typeof ADD_WATCH_MODES;

/** The kinds of watch that checkWatches and removeWatches select (`Watcher.WatcherType`). */
export const WATCHER_TYPES = { children: 1, data: 2, any: 3 } as const;
/** A kind of watch to check or remove. */
export type WatcherType = keyof typeof WATCHER_TYPES;
