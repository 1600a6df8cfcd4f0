import type { Coordination, RequestOptions } from '../client/index.ts';
import type { Layout } from '../tasks/index.ts';
export type WorkerStop = "idle" | "busy";
export declare function recordWorkerStop(client: Coordination, { layout, workerId, stop }: {
    readonly layout: Layout;
    readonly workerId: string;
    readonly stop: WorkerStop;
}, options?: RequestOptions): Promise<void>;
export declare function readWorkerStops(client: Coordination, { layout, workerIds }: {
    readonly layout: Layout;
    readonly workerIds: readonly string[];
}): Promise<ReadonlyMap<string, WorkerStop>>;
