import type { SecureContext } from 'node:tls';
export interface ClientTls {
    readonly ca?: string | Uint8Array;
    readonly cert?: string | Uint8Array;
    readonly key?: string | Uint8Array;
    readonly passphrase?: string;
    readonly servername?: string;
}
declare const PEM_FIELDS: readonly [
    "ca",
    "cert",
    "key"
];
type PemField = (typeof PEM_FIELDS)[number];
export type TlsPaths = {
    readonly [Field in PemField | "servername"]?: string | undefined;
};
export declare function followTlsFiles(paths: TlsPaths, read: (field: PemField, file: string) => string | Uint8Array): ClientTls;
export declare function getSecureContext(tls: ClientTls): SecureContext;
export {};
