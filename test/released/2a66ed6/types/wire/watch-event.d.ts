import { type Codec } from './jute.ts';
export type WatchEventType = "none" | "created" | "deleted" | "data_changed" | "children_changed" | "data_watch_removed" | "child_watch_removed" | "persistent_watch_removed";
export declare const EVENT_TYPES: Readonly<Record<WatchEventType, number>>;
export declare const SYNC_CONNECTED = 3;
export interface WatchEvent {
    readonly type: WatchEventType;
    readonly state: number;
    readonly path: string;
}
export declare const watchEvent: Codec<WatchEvent>;
export declare const ADD_WATCH_MODES: {
    readonly persistent: 0;
    readonly persistent_recursive: 1;
};
export type AddWatchMode = keyof typeof ADD_WATCH_MODES;
export declare const WATCHER_TYPES: {
    readonly children: 1;
    readonly data: 2;
    readonly any: 3;
};
export type WatcherType = keyof typeof WATCHER_TYPES;
