export declare const SIGNAL_AUDIT_BACKLOG_MAX = 40000;
export declare const SIGNAL_AUDIT_ENTRIES_MAX = 200;
export interface SignalAuditRequest {
    readonly source: "sdk" | "cli" | "http";
    readonly by?: string;
    readonly taskId: string;
    readonly name: string;
}
export interface SignalAuditEntry extends SignalAuditRequest {
    readonly at: number;
    readonly isVerified: boolean;
}
export declare const SIGNAL_AUDIT_INBOXES: readonly [
    "claimed",
    "verified"
];
export type SignalAuditInbox = (typeof SIGNAL_AUDIT_INBOXES)[number];
export declare function encodeSignalAuditRequest(record: SignalAuditRequest): Buffer;
export declare function toSignalAuditEntry(data: Uint8Array | null, { inbox, at }: {
    readonly inbox: SignalAuditInbox;
    readonly at: number;
}): SignalAuditEntry | undefined;
export declare function encodeSignalAuditLog(entries: readonly SignalAuditEntry[]): Buffer;
export declare function decodeSignalAuditLog(data: Uint8Array | null): readonly SignalAuditEntry[];
export declare function trimSignalAuditLog(entries: readonly SignalAuditEntry[]): readonly SignalAuditEntry[];
