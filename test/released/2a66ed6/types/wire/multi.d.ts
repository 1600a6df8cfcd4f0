import { type Codec, type Fields, type RecordCodec, type ValueOf } from './jute.ts';
import * as m from './messages.ts';
declare const writes: {
    readonly create: {
        readonly code: 1;
        readonly request: RecordCodec<{
            path: Codec<string>;
            data: Codec<Buffer<ArrayBufferLike> | import("./span.ts").Span | null>;
            acl: Codec<readonly import("./records.ts").Acl[]>;
            flags: Codec<number>;
        }>;
        readonly reply: RecordCodec<{
            path: Codec<string>;
        }>;
    };
    readonly delete: {
        readonly code: 2;
        readonly request: RecordCodec<{
            path: Codec<string>;
            version: Codec<number>;
        }>;
        readonly reply: undefined;
    };
    readonly setData: {
        readonly code: 5;
        readonly request: RecordCodec<{
            path: Codec<string>;
            data: Codec<Buffer<ArrayBufferLike> | import("./span.ts").Span | null>;
            version: Codec<number>;
        }>;
        readonly reply: RecordCodec<{
            stat: Codec<import("./records.ts").Stat>;
        }>;
    };
    readonly check: {
        readonly code: 13;
        readonly request: RecordCodec<{
            path: Codec<string>;
            version: Codec<number>;
        }>;
        readonly reply: undefined;
    };
    readonly create2: {
        readonly code: 15;
        readonly request: RecordCodec<{
            path: Codec<string>;
            data: Codec<Buffer<ArrayBufferLike> | import("./span.ts").Span | null>;
            acl: Codec<readonly import("./records.ts").Acl[]>;
            flags: Codec<number>;
        }>;
        readonly reply: RecordCodec<{
            path: Codec<string>;
            stat: Codec<import("./records.ts").Stat>;
        }>;
    };
    readonly createContainer: {
        readonly code: 19;
        readonly request: RecordCodec<{
            path: Codec<string>;
            data: Codec<Buffer<ArrayBufferLike> | import("./span.ts").Span | null>;
            acl: Codec<readonly import("./records.ts").Acl[]>;
            flags: Codec<number>;
        }>;
        readonly reply: RecordCodec<{
            path: Codec<string>;
            stat: Codec<import("./records.ts").Stat>;
        }>;
    };
    readonly createTTL: {
        readonly code: 21;
        readonly request: RecordCodec<{
            path: Codec<string>;
            data: Codec<Buffer<ArrayBufferLike> | import("./span.ts").Span | null>;
            acl: Codec<readonly import("./records.ts").Acl[]>;
            flags: Codec<number>;
            ttl: Codec<number>;
        }>;
        readonly reply: RecordCodec<{
            path: Codec<string>;
            stat: Codec<import("./records.ts").Stat>;
        }>;
    };
};
declare const reads: {
    readonly getData: {
        readonly code: 4;
        readonly request: RecordCodec<{
            path: Codec<string>;
            watch: Codec<boolean>;
        }>;
        readonly reply: RecordCodec<{
            data: Codec<Buffer<ArrayBufferLike> | null>;
            stat: Codec<import("./records.ts").Stat>;
        }>;
    };
    readonly getChildren: {
        readonly code: 8;
        readonly request: RecordCodec<{
            path: Codec<string>;
            watch: Codec<boolean>;
        }>;
        readonly reply: RecordCodec<{
            children: Codec<readonly string[]>;
        }>;
    };
};
type Row = {
    code: number;
    request: RecordCodec<Fields>;
    reply: Codec<unknown> | undefined;
};
type Table = Readonly<Record<string, Row>>;
type PartOf<T extends Table> = {
    [K in keyof T]: {
        readonly op: K;
    } & ValueOf<T[K]["request"]>;
}[keyof T];
export type MultiPart = PartOf<typeof writes>;
export type MultiReadPart = PartOf<typeof reads>;
export type MultiResult = {
    readonly op: "error";
    readonly err: number;
} | {
    readonly op: "delete" | "check";
} | ({
    readonly op: "create";
} & ValueOf<typeof m.pathReply>) | ({
    readonly op: "create2";
} & ValueOf<typeof m.pathAndStatReply>) | ({
    readonly op: "setData";
} & ValueOf<typeof m.statReply>) | ({
    readonly op: "getData";
} & ValueOf<typeof m.dataReply>) | ({
    readonly op: "getChildren";
} & ValueOf<typeof m.childrenReply>);
export declare const multiRequest: Codec<readonly MultiPart[]>;
export declare const multiReadRequest: Codec<readonly MultiReadPart[]>;
export declare const multiReply: Codec<readonly MultiResult[]>;
export {};
