import type { TaskSpec, WorkerRecord } from '../records/task.ts';
export declare const LABELS_MAX = 8;
export declare const LABEL_RULE = "a name and a value, such as zone=a, of at most 256 characters each";
export declare const HOST_LABEL = "reeve.host";
export type WorkerDemands = Pick<TaskSpec, "on" | "memoryMb" | "needs">;
export interface WorkerOffer extends Pick<WorkerRecord, "labels" | "memoryMb" | "resources" | "devices"> {
    readonly host?: string;
}
export declare function readLabel({ labels, host }: Pick<WorkerOffer, "labels" | "host">, name: string): string | undefined;
export declare function isLabel(name: string, value: unknown): value is string;
export declare function hasLabels(offer: Pick<WorkerOffer, "labels" | "host">, { on }: Pick<WorkerDemands, "on">): boolean;
export declare function meets(offer: WorkerOffer, demands: WorkerDemands): boolean;
