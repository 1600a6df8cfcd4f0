export type SessionState = "connecting" | "connected" | "suspended" | "expired" | "closed" | "auth_failed";
export type SessionEvent = "connected" | "disconnected" | "expired" | "auth_rejected" | "closed";
export declare const nextState: Readonly<Record<SessionState, Readonly<Record<SessionEvent, SessionState>>>>;
export declare function isFinal(state: SessionState): state is "expired" | "closed" | "auth_failed";
export declare function toErrorCode(state: "expired" | "closed" | "auth_failed"): "session_expired" | "client_closed" | "auth_failed";
