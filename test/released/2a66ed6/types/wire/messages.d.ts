import { type Codec, type ValueOf } from './jute.ts';
export declare const createRequest: import("./jute.ts").RecordCodec<{
    path: Codec<string>;
    data: Codec<Buffer<ArrayBufferLike> | import("./span.ts").Span | null>;
    acl: Codec<readonly import("./records.ts").Acl[]>;
    flags: Codec<number>;
}>;
export declare const createTtlRequest: import("./jute.ts").RecordCodec<{
    path: Codec<string>;
    data: Codec<Buffer<ArrayBufferLike> | import("./span.ts").Span | null>;
    acl: Codec<readonly import("./records.ts").Acl[]>;
    flags: Codec<number>;
    ttl: Codec<number>;
}>;
export declare const pathAndVersion: import("./jute.ts").RecordCodec<{
    path: Codec<string>;
    version: Codec<number>;
}>;
export declare const existsRequest: Codec<{
    readonly path: string;
    readonly watch: boolean;
} & {
    readonly content?: boolean | undefined;
} & {
    readonly will?: Buffer<ArrayBufferLike> | null | undefined;
}>;
export declare const pathAndWatch: import("./jute.ts").RecordCodec<{
    path: Codec<string>;
    watch: Codec<boolean>;
}>;
export declare const pathOnly: import("./jute.ts").RecordCodec<{
    path: Codec<string>;
}>;
export declare const setDataRequest: import("./jute.ts").RecordCodec<{
    path: Codec<string>;
    data: Codec<Buffer<ArrayBufferLike> | import("./span.ts").Span | null>;
    version: Codec<number>;
}>;
export declare const setAclRequest: import("./jute.ts").RecordCodec<{
    path: Codec<string>;
    acl: Codec<readonly import("./records.ts").Acl[]>;
    version: Codec<number>;
}>;
export declare const pathAndType: import("./jute.ts").RecordCodec<{
    path: Codec<string>;
    type: Codec<number>;
}>;
export declare const addWatchRequest: Codec<{
    readonly path: string;
    readonly mode: number;
} & {
    readonly content?: boolean | undefined;
}>;
export declare const authRequest: import("./jute.ts").RecordCodec<{
    type: Codec<number>;
    scheme: Codec<string>;
    auth: Codec<Buffer<ArrayBufferLike> | null>;
}>;
export declare const saslToken: import("./jute.ts").RecordCodec<{
    token: Codec<Buffer<ArrayBufferLike> | null>;
}>;
export declare const getEphemeralsRequest: import("./jute.ts").RecordCodec<{
    prefixPath: Codec<string>;
}>;
export declare const reconfigRequest: import("./jute.ts").RecordCodec<{
    joiningServers: Codec<string>;
    leavingServers: Codec<string>;
    newMembers: Codec<string>;
    curConfigId: Codec<number>;
}>;
export declare const setWatchesRequest: import("./jute.ts").RecordCodec<{
    relativeZxid: Codec<number>;
    dataWatches: Codec<readonly string[]>;
    existWatches: Codec<readonly string[]>;
    childWatches: Codec<readonly string[]>;
}>;
export declare const setWatches2Request: Codec<{
    readonly relativeZxid: number;
    readonly dataWatches: readonly string[];
    readonly existWatches: readonly string[];
    readonly childWatches: readonly string[];
    readonly persistentWatches: readonly string[];
    readonly persistentRecursiveWatches: readonly string[];
} & {
    readonly content?: boolean | undefined;
}>;
export declare const pathReply: import("./jute.ts").RecordCodec<{
    path: Codec<string>;
}>;
export declare const pathAndStatReply: import("./jute.ts").RecordCodec<{
    path: Codec<string>;
    stat: Codec<import("./records.ts").Stat>;
}>;
export declare const statReply: import("./jute.ts").RecordCodec<{
    stat: Codec<import("./records.ts").Stat>;
}>;
export declare const dataReply: import("./jute.ts").RecordCodec<{
    data: Codec<Buffer<ArrayBufferLike> | null>;
    stat: Codec<import("./records.ts").Stat>;
}>;
export declare const aclReply: import("./jute.ts").RecordCodec<{
    acl: Codec<readonly import("./records.ts").Acl[]>;
    stat: Codec<import("./records.ts").Stat>;
}>;
export declare const childrenReply: import("./jute.ts").RecordCodec<{
    children: Codec<readonly string[]>;
}>;
export declare const childrenAndStatReply: import("./jute.ts").RecordCodec<{
    children: Codec<readonly string[]>;
    stat: Codec<import("./records.ts").Stat>;
}>;
export declare const ephemeralsReply: import("./jute.ts").RecordCodec<{
    ephemerals: Codec<readonly string[]>;
}>;
export declare const totalReply: import("./jute.ts").RecordCodec<{
    totalNumber: Codec<number>;
}>;
export declare const errorReply: import("./jute.ts").RecordCodec<{
    err: Codec<number>;
}>;
export declare const whoAmIReply: import("./jute.ts").RecordCodec<{
    clientInfo: Codec<readonly {
        readonly authScheme: string;
        readonly user: string;
    }[]>;
}>;
export declare const requestHeader: import("./jute.ts").RecordCodec<{
    xid: Codec<number>;
    type: Codec<number>;
}>;
export declare const replyHeader: import("./jute.ts").RecordCodec<{
    xid: Codec<number>;
    zxid: Codec<number>;
    err: Codec<number>;
}>;
export type ReplyHeader = ValueOf<typeof replyHeader>;
export declare const SPECIAL_XIDS: {
    readonly notification: -1;
    readonly ping: -2;
    readonly auth: -4;
    readonly setWatches: -8;
};
