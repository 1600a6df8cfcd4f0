import type { Coordination } from '../../client/index.ts';
import { type QueueLayout } from './queue-layout.ts';
export interface QueueStats {
    readonly ready: number;
    readonly taken: number;
    readonly delayed: number;
    readonly nextDueMs: number | undefined;
    readonly takers: number;
    readonly putters: number;
}
export interface QueueItemView {
    readonly name: string;
    readonly state: "ready" | "taken" | "delayed";
    readonly priority: number;
    readonly attempts: number;
    readonly bytes: number;
    readonly since: number;
    readonly dueMs: number | undefined;
    readonly consumer: string | undefined;
}
export declare function readStats(client: Coordination, layout: QueueLayout): Promise<QueueStats>;
export declare function listItems(client: Coordination, layout: QueueLayout, count: number): Promise<QueueItemView[]>;
