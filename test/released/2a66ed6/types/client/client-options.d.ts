import type { SecureContext } from 'node:tls';
import { type Clock, type Logger, type Random } from '../base/index.ts';
import { type Acl, type SessionId } from '../wire/index.ts';
import { type ConnectString } from './hosts.ts';
import type { SaslCredentials } from './sasl-login.ts';
import { type ClientTls } from './tls.ts';
export interface AuthInfo {
    readonly scheme: string;
    readonly auth: Uint8Array;
}
export interface SessionKey {
    readonly id: SessionId;
    readonly password: string;
}
export interface ClientOptions {
    readonly servers: string;
    readonly session?: SessionKey;
    readonly sessionTimeoutMs?: number;
    readonly requestTimeoutMs?: number;
    readonly connectTimeoutMs?: number;
    readonly inFlightMax?: number;
    readonly waitingMax?: number;
    readonly requestBytesMax?: number;
    readonly replyBytesMax?: number;
    readonly auth?: readonly AuthInfo[];
    readonly aclOf?: (path: string) => readonly Acl[] | undefined;
    readonly tls?: ClientTls;
    readonly logger?: Logger;
    readonly clock?: Clock;
    readonly random?: Random;
}
export type ClientSettings = Required<Omit<ClientOptions, "servers" | "tls" | "connectTimeoutMs" | "session">> & Pick<ClientOptions, "session"> & ConnectString & {
    readonly connectTimeoutMs?: number;
    readonly tls: TlsSettings | undefined;
    readonly sasl: SaslCredentials | undefined;
};
export interface TlsSettings {
    readonly secureContext: SecureContext;
    readonly servername: string | undefined;
}
export declare function defaultConnectTimeoutMs({ sessionTimeoutMs, servers, }: {
    sessionTimeoutMs: number;
    servers: number;
}): number;
export declare function completeOptions({ servers, tls, auth, ...options }: ClientOptions): ClientSettings;
export declare const SASL = "sasl";
