import { type Codec, type Empty, type ValueOf } from './jute.ts';
export type OpKind = "read" | "write" | "session";
export interface OpRow<Req, Rep> {
    readonly code: number;
    readonly kind: OpKind;
    readonly request: Codec<Req>;
    readonly reply: Codec<Rep>;
}
export declare const ops: {
    readonly create: OpRow<{
        readonly path: string;
        readonly data: Buffer<ArrayBufferLike> | import("./span.ts").Span | null;
        readonly acl: readonly import("./records.ts").Acl[];
        readonly flags: number;
    }, {
        readonly path: string;
    }>;
    readonly delete: OpRow<{
        readonly path: string;
        readonly version: number;
    }, Readonly<Record<never, never>>>;
    readonly exists: OpRow<{
        readonly path: string;
        readonly watch: boolean;
    } & {
        readonly content?: boolean | undefined;
    } & {
        readonly will?: Buffer<ArrayBufferLike> | null | undefined;
    }, {
        readonly stat: import("./records.ts").Stat;
    }>;
    readonly getData: OpRow<{
        readonly path: string;
        readonly watch: boolean;
    }, {
        readonly data: Buffer<ArrayBufferLike> | null;
        readonly stat: import("./records.ts").Stat;
    }>;
    readonly setData: OpRow<{
        readonly path: string;
        readonly data: Buffer<ArrayBufferLike> | import("./span.ts").Span | null;
        readonly version: number;
    }, {
        readonly stat: import("./records.ts").Stat;
    }>;
    readonly getACL: OpRow<{
        readonly path: string;
    }, {
        readonly acl: readonly import("./records.ts").Acl[];
        readonly stat: import("./records.ts").Stat;
    }>;
    readonly setACL: OpRow<{
        readonly path: string;
        readonly acl: readonly import("./records.ts").Acl[];
        readonly version: number;
    }, {
        readonly stat: import("./records.ts").Stat;
    }>;
    readonly getChildren: OpRow<{
        readonly path: string;
        readonly watch: boolean;
    }, {
        readonly children: readonly string[];
    }>;
    readonly sync: OpRow<{
        readonly path: string;
    }, {
        readonly path: string;
    }>;
    readonly ping: OpRow<Readonly<Record<never, never>>, Readonly<Record<never, never>>>;
    readonly getChildren2: OpRow<{
        readonly path: string;
        readonly watch: boolean;
    }, {
        readonly children: readonly string[];
        readonly stat: import("./records.ts").Stat;
    }>;
    readonly check: OpRow<{
        readonly path: string;
        readonly version: number;
    }, {
        readonly stat: import("./records.ts").Stat;
    }>;
    readonly multi: OpRow<readonly import("./multi.ts").MultiPart[], readonly import("./multi.ts").MultiResult[]>;
    readonly create2: OpRow<{
        readonly path: string;
        readonly data: Buffer<ArrayBufferLike> | import("./span.ts").Span | null;
        readonly acl: readonly import("./records.ts").Acl[];
        readonly flags: number;
    }, {
        readonly path: string;
        readonly stat: import("./records.ts").Stat;
    }>;
    readonly reconfig: OpRow<{
        readonly joiningServers: string;
        readonly leavingServers: string;
        readonly newMembers: string;
        readonly curConfigId: number;
    }, {
        readonly data: Buffer<ArrayBufferLike> | null;
        readonly stat: import("./records.ts").Stat;
    }>;
    readonly checkWatches: OpRow<{
        readonly path: string;
        readonly type: number;
    }, Readonly<Record<never, never>>>;
    readonly removeWatches: OpRow<{
        readonly path: string;
        readonly type: number;
    }, Readonly<Record<never, never>>>;
    readonly createContainer: OpRow<{
        readonly path: string;
        readonly data: Buffer<ArrayBufferLike> | import("./span.ts").Span | null;
        readonly acl: readonly import("./records.ts").Acl[];
        readonly flags: number;
    }, {
        readonly path: string;
        readonly stat: import("./records.ts").Stat;
    }>;
    readonly deleteContainer: OpRow<{
        readonly path: string;
    }, Readonly<Record<never, never>>>;
    readonly createTTL: OpRow<{
        readonly path: string;
        readonly data: Buffer<ArrayBufferLike> | import("./span.ts").Span | null;
        readonly acl: readonly import("./records.ts").Acl[];
        readonly flags: number;
        readonly ttl: number;
    }, {
        readonly path: string;
        readonly stat: import("./records.ts").Stat;
    }>;
    readonly multiRead: OpRow<readonly import("./multi.ts").MultiReadPart[], readonly import("./multi.ts").MultiResult[]>;
    readonly auth: OpRow<{
        readonly type: number;
        readonly scheme: string;
        readonly auth: Buffer<ArrayBufferLike> | null;
    }, Readonly<Record<never, never>>>;
    readonly setWatches: OpRow<{
        readonly relativeZxid: number;
        readonly dataWatches: readonly string[];
        readonly existWatches: readonly string[];
        readonly childWatches: readonly string[];
    }, Readonly<Record<never, never>>>;
    readonly sasl: OpRow<{
        readonly token: Buffer<ArrayBufferLike> | null;
    }, {
        readonly token: Buffer<ArrayBufferLike> | null;
    }>;
    readonly getEphemerals: OpRow<{
        readonly prefixPath: string;
    }, {
        readonly ephemerals: readonly string[];
    }>;
    readonly getAllChildrenNumber: OpRow<{
        readonly path: string;
    }, {
        readonly totalNumber: number;
    }>;
    readonly setWatches2: OpRow<{
        readonly relativeZxid: number;
        readonly dataWatches: readonly string[];
        readonly existWatches: readonly string[];
        readonly childWatches: readonly string[];
        readonly persistentWatches: readonly string[];
        readonly persistentRecursiveWatches: readonly string[];
    } & {
        readonly content?: boolean | undefined;
    }, Readonly<Record<never, never>>>;
    readonly addWatch: OpRow<{
        readonly path: string;
        readonly mode: number;
    } & {
        readonly content?: boolean | undefined;
    }, {
        readonly err: number;
    }>;
    readonly whoAmI: OpRow<Readonly<Record<never, never>>, {
        readonly clientInfo: readonly {
            readonly authScheme: string;
            readonly user: string;
        }[];
    }>;
    readonly createSession: OpRow<Readonly<Record<never, never>>, Readonly<Record<never, never>>>;
    readonly closeSession: OpRow<Readonly<Record<never, never>>, Readonly<Record<never, never>>>;
};
export type OpName = keyof typeof ops;
export type RequestOf<N extends OpName> = ValueOf<(typeof ops)[N]["request"]>;
export type ReplyOf<N extends OpName> = ValueOf<(typeof ops)[N]["reply"]>;
export declare function opName(code: number): OpName | undefined;
export type { Empty };
