import type { Codec } from './jute.ts';
export type SessionId = string & {
    readonly brand: "SessionId";
};
export declare const NO_SESSION: SessionId;
export declare function sessionIdOf(high: number, low: number): SessionId;
export declare const sessionId: Codec<SessionId>;
