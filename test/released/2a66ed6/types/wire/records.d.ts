import { type Codec } from './jute.ts';
import { type SessionId } from './session-id.ts';
export interface Stat {
    readonly czxid: number;
    readonly mzxid: number;
    readonly ctime: number;
    readonly mtime: number;
    readonly version: number;
    readonly cversion: number;
    readonly aversion: number;
    readonly ephemeralOwner: SessionId;
    readonly dataLength: number;
    readonly numChildren: number;
    readonly pzxid: number;
}
export declare const stat: Codec<Stat>;
export interface Identity {
    readonly scheme: string;
    readonly id: string;
}
export interface Acl {
    readonly perms: number;
    readonly id: Identity;
}
export declare const acl: Codec<Acl>;
export declare const PERMISSIONS: {
    readonly read: 1;
    readonly write: 2;
    readonly create: 4;
    readonly delete: 8;
    readonly admin: 16;
    readonly all: 31;
};
export declare const OPEN_ACL: readonly Acl[];
export declare const aclList: Codec<readonly Acl[]>;
export type CreateMode = "persistent" | "ephemeral" | "persistent_sequential" | "ephemeral_sequential" | "container" | "persistent_with_ttl" | "persistent_sequential_with_ttl";
export declare const CREATE_FLAGS: Readonly<Record<CreateMode, number>>;
export declare function createMode(flags: number): CreateMode | undefined;
export declare const clientInfo: import("./jute.ts").RecordCodec<{
    authScheme: Codec<string>;
    user: Codec<string>;
}>;
export declare const dataAndStat: import("./jute.ts").RecordCodec<{
    data: Codec<Buffer<ArrayBufferLike> | null>;
    stat: Codec<Stat>;
}>;
