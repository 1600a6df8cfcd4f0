import type { CallOptions } from '../connection/call.ts';
import type { ReeveSession } from '../connection/session-access.ts';
import type { Duration } from '../options/submit-options.ts';
import { type TaskCounts } from '../query/overview.ts';
import { type TaskPhase } from '../query/task-filter.ts';
export interface QueueReport extends TaskCounts, Readonly<Record<TaskPhase, number>> {
    readonly queue: string;
    readonly counts: "exact" | "estimated";
    readonly paused: boolean;
    readonly pause?: {
        readonly since: number;
        readonly by?: string | undefined;
        readonly reason?: string | undefined;
    };
    readonly limit?: number;
    readonly maxBacklog?: number;
    readonly lateMs?: number;
    readonly rate?: string;
    readonly burst?: number;
}
export interface QueueSettings {
    readonly limit?: number | null | undefined;
    readonly maxBacklog?: number | null | undefined;
    readonly late?: Duration | null | undefined;
}
export interface QueueOptions extends CallOptions {
    readonly by?: string | undefined;
}
export declare class Queues {
    #private;
    constructor(session: ReeveSession);
    get(queue: string, options?: CallOptions): Promise<QueueReport>;
    list(options?: CallOptions): Promise<readonly QueueReport[]>;
    pause(queue: string, options?: QueueOptions & {
        readonly reason?: string | undefined;
    }): Promise<void>;
    resume(queue: string, options?: QueueOptions): Promise<void>;
    set(queue: string, settings: QueueSettings, options?: QueueOptions): Promise<void>;
}
