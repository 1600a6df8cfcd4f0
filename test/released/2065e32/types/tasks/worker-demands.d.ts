import type { TaskSpec, WorkerRecord } from './task.ts';
export declare const LABELS_MAX = 8;
export declare const LABEL_RULE = "a name and a value, such as zone=a, of at most 256 characters each";
export type WorkerDemands = Pick<TaskSpec, "on" | "memoryMb">;
export type WorkerOffer = Pick<WorkerRecord, "labels" | "memoryMb">;
export declare function isLabel(name: string, value: unknown): value is string;
export declare function hasLabels({ labels }: Pick<WorkerOffer, "labels">, { on }: Pick<WorkerDemands, "on">): boolean;
export declare function meets(offer: WorkerOffer, demands: WorkerDemands): boolean;
