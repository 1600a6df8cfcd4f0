export interface SaslCredentials {
    readonly user: string;
    readonly password: string;
}
export type LoginStep = {
    readonly kind: "answer";
    readonly token: Buffer;
} | {
    readonly kind: "done";
} | {
    readonly kind: "failed";
    readonly reason: string;
};
export declare class SaslLogin {
    #private;
    constructor(credentials: SaslCredentials, cnonce?: string);
    take(token: Buffer | null): LoginStep;
}
