import { type TaskSpec, type WorkerRecord } from '../records/task.ts';
import { type WorkerDemands } from './worker-demands.ts';
export interface TaskRequirements extends WorkerDemands {
    readonly queue: string;
    readonly handler: string | undefined;
    readonly isWorkflow?: true;
    readonly hasJournal?: true;
    readonly repeat: TaskSpec["repeat"];
    readonly prefetch: "allowed" | "never" | "no_slot";
    readonly feature?: "blobs" | "durable" | "shards";
}
export declare function toRequirements(spec: TaskSpec): TaskRequirements;
export declare function offers(record: WorkerRecord, requirements: TaskRequirements): boolean;
export declare function runsWork(record: WorkerRecord, requirements: TaskRequirements): boolean;
