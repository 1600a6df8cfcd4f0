import type { Acl, AddWatchMode, CreateMode, SessionId, Stat, WatchEventType, WatcherType } from '../wire/index.ts';
import type { SessionState } from './session-state.ts';
export type { Acl, AddWatchMode, CreateMode, SessionId, Stat, WatchEventType, WatcherType } from '../wire/index.ts';
export interface RequestOptions {
    readonly signal?: AbortSignal;
    readonly timeoutMs?: number;
}
export interface WatchOptions extends RequestOptions {
    readonly watch?: WatchListener;
}
export interface CreateOptions extends RequestOptions {
    readonly mode?: CreateMode;
    readonly acl?: readonly Acl[];
    readonly ttlMs?: number;
}
export interface VersionOptions extends RequestOptions {
    readonly version?: number;
}
export interface Znode {
    readonly data: Buffer | null;
    readonly stat: Stat;
}
export type TransactionPart = {
    readonly op: "create";
    readonly path: string;
    readonly data?: Uint8Array | null;
    readonly mode?: CreateMode;
    readonly acl?: readonly Acl[];
    readonly ttlMs?: number;
} | {
    readonly op: "delete";
    readonly path: string;
    readonly version?: number;
} | {
    readonly op: "setData";
    readonly path: string;
    readonly data: Uint8Array | null;
    readonly version?: number;
} | {
    readonly op: "check";
    readonly path: string;
    readonly version?: number;
};
export interface TransactionResult {
    readonly path?: string;
    readonly stat?: Stat;
}
export interface ReadPart {
    readonly op: "getData" | "getChildren";
    readonly path: string;
}
export type ReadResult = {
    readonly ok: true;
    readonly data: Buffer | null;
    readonly stat: Stat;
} | {
    readonly ok: true;
    readonly children: readonly string[];
} | {
    readonly ok: false;
    readonly code: string;
};
export interface WatchedEvent {
    readonly type: WatchEventType;
    readonly path: string;
    readonly zxid: number;
    readonly content?: Znode;
}
export interface Watch extends AsyncIterable<WatchedEvent> {
    close(): Promise<void>;
}
export type WatchListener = (event: WatchedEvent) => void;
export interface SessionChange {
    readonly from: SessionState;
    readonly to: SessionState;
}
export interface Coordination {
    readonly state: SessionState;
    readonly sessionId: SessionId;
    readonly sessionTimeoutMs: number;
    readonly sessionDeadline: number;
    create(path: string, data: Uint8Array | null, options?: CreateOptions): Promise<string>;
    delete(path: string, options?: VersionOptions): Promise<void>;
    exists(path: string, options?: WatchOptions): Promise<Stat | undefined>;
    getData(path: string, options?: WatchOptions): Promise<Znode>;
    setData(path: string, data: Uint8Array | null, options?: VersionOptions): Promise<Stat>;
    setWill?(path: string, data: Uint8Array, options?: RequestOptions): Promise<void>;
    getChildren(path: string, options?: WatchOptions): Promise<readonly string[]>;
    getAcl(path: string, options?: RequestOptions): Promise<{
        readonly acl: readonly Acl[];
        readonly stat: Stat;
    }>;
    setAcl(path: string, acl: readonly Acl[], options?: VersionOptions): Promise<Stat>;
    sync(path: string, options?: RequestOptions): Promise<void>;
    multi(parts: readonly TransactionPart[], options?: RequestOptions): Promise<readonly TransactionResult[]>;
    partBytes?(part: TransactionPart): number;
    multiRead(parts: readonly ReadPart[], options?: RequestOptions): Promise<readonly ReadResult[]>;
    watch(path: string, mode: AddWatchMode, listener: WatchListener, options?: RequestOptions): Promise<Watch>;
    removeWatches(path: string, type: WatcherType, options?: RequestOptions): Promise<void>;
    unwatch(path: string, listener: WatchListener, options?: RequestOptions): Promise<void>;
    getEphemerals(prefix: string, options?: RequestOptions): Promise<readonly string[]>;
    getAllChildrenNumber(path: string, options?: RequestOptions): Promise<number>;
    addAuth(scheme: string, auth: Uint8Array, options?: RequestOptions): Promise<void>;
    onSession(listener: (change: SessionChange) => void): () => void;
    close(): Promise<void>;
}
