import { type ValueOf } from './jute.ts';
export declare const connectRequest: import("./jute.ts").Codec<{
    readonly protocolVersion: number;
    readonly lastZxidSeen: number;
    readonly timeoutMs: number;
    readonly sessionId: import("./session-id.ts").SessionId;
    readonly password: Buffer<ArrayBufferLike> | null;
} & {
    readonly readOnly?: boolean | undefined;
}>;
export declare const connectReply: import("./jute.ts").Codec<{
    readonly protocolVersion: number;
    readonly timeoutMs: number;
    readonly sessionId: import("./session-id.ts").SessionId;
    readonly password: Buffer<ArrayBufferLike> | null;
} & {
    readonly readOnly?: boolean | undefined;
}>;
export type ConnectRequest = ValueOf<typeof connectRequest>;
export type ConnectReply = ValueOf<typeof connectReply>;
