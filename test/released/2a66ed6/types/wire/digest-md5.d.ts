export type Md5 = (bytes: Buffer) => Buffer;
export declare const SASL_REALM = "zk-sasl-md5";
export declare const SASL_URI = "zookeeper/zk-sasl-md5";
export interface SaslProof {
    readonly user: string;
    readonly password: string;
    readonly realm: string;
    readonly nonce: string;
    readonly cnonce: string;
    readonly uri: string;
    readonly authzid: string | undefined;
}
export declare function saslProof(side: "client" | "server", proof: SaslProof, md5: Md5): string;
export declare function saslChallenge(nonce: string): Buffer;
export declare function saslAnswer(proof: SaslProof, md5: Md5): Buffer;
export declare function saslDirectives(message: Buffer): ReadonlyMap<string, string> | undefined;
export declare function isSupportedExchange(directives: ReadonlyMap<string, string>): boolean;
