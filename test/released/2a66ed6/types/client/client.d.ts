import { type Acl, type AddWatchMode, type SessionId, type Stat, type WatcherType } from '../wire/index.ts';
import { type ClientOptions, type SessionKey } from './client-options.ts';
import type { Coordination, CreateOptions, ReadPart, ReadResult, RequestOptions, SessionChange, TransactionPart, TransactionResult, VersionOptions, Watch, WatchListener, WatchOptions, Znode } from './coordination.ts';
import { type SessionState } from './session-state.ts';
export declare class Client implements Coordination {
    #private;
    constructor(options: ClientOptions);
    get state(): SessionState;
    get sessionId(): SessionId;
    get sessionKey(): SessionKey;
    get sessionTimeoutMs(): number;
    get sessionDeadline(): number;
    create(path: string, data: Uint8Array | null, options?: CreateOptions): Promise<string>;
    delete(path: string, options?: VersionOptions): Promise<void>;
    exists(path: string, options?: WatchOptions): Promise<Stat | undefined>;
    getData(path: string, options?: WatchOptions): Promise<Znode>;
    setData(path: string, data: Uint8Array | null, options?: VersionOptions): Promise<Stat>;
    setWill(path: string, data: Uint8Array, options?: RequestOptions): Promise<void>;
    getChildren(path: string, options?: WatchOptions): Promise<readonly string[]>;
    getAcl(path: string, options?: RequestOptions): Promise<{
        readonly acl: readonly Acl[];
        readonly stat: Stat;
    }>;
    setAcl(path: string, acl: readonly Acl[], options?: VersionOptions): Promise<Stat>;
    sync(path: string, options?: RequestOptions): Promise<void>;
    multi(parts: readonly TransactionPart[], options?: RequestOptions): Promise<readonly TransactionResult[]>;
    partBytes(part: TransactionPart): number;
    multiRead(parts: readonly ReadPart[], options?: RequestOptions): Promise<readonly ReadResult[]>;
    watch(path: string, mode: AddWatchMode, listener: WatchListener, options?: RequestOptions): Promise<Watch>;
    removeWatches(path: string, type: WatcherType, options?: RequestOptions): Promise<void>;
    unwatch(path: string, listener: WatchListener, options?: RequestOptions): Promise<void>;
    getEphemerals(prefix: string, options?: RequestOptions): Promise<readonly string[]>;
    getAllChildrenNumber(path: string, options?: RequestOptions): Promise<number>;
    addAuth(scheme: string, auth: Uint8Array, options?: RequestOptions): Promise<void>;
    reconfig(change: {
        readonly joining?: readonly string[];
        readonly leaving?: readonly number[];
        readonly version?: number;
    }, options?: RequestOptions): Promise<Znode>;
    onSession(listener: (change: SessionChange) => void): () => void;
    close(): Promise<void>;
    detach(): void;
    connected(): Promise<void>;
}
export declare function createClient(options: ClientOptions): Client;
export declare function connect(options: ClientOptions): Promise<Client>;
