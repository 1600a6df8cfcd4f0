import type { Coordination, RequestOptions } from '../client/index.ts';
import { type Layout, type ReceivedSignal, type SignalAuditRequest, type SignalRecord, type TaskId } from '../tasks/index.ts';
export type SendResult = "sent" | "duplicate" | "finished" | "full" | "audit_full" | "fan_out";
export type SignalSender = Pick<SignalAuditRequest, "source" | "by">;
interface OutgoingSignal extends ReceivedSignal {
    readonly id: string;
    readonly sender: SignalSender;
}
export interface StoredSignal {
    readonly path: string;
    readonly record: SignalRecord | undefined;
    readonly sentAt: number;
}
export declare class SignalStore {
    #private;
    constructor(client: Coordination, layout: Layout);
    send(taskId: TaskId, signal: OutgoingSignal, options?: RequestOptions): Promise<SendResult>;
    listPending(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly (readonly string[])[]>;
    readPending(taskId: TaskId, { names, ...options }?: RequestOptions & {
        readonly names?: readonly string[];
    }): Promise<readonly StoredSignal[]>;
}
export {};
