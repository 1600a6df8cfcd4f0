import type { Tags, TaskId, TaskSpec } from '../tasks/index.ts';
export declare const STATES: readonly [
    "gone",
    "waiting",
    "running",
    "succeeded",
    "failed",
    "cancelled",
    "lost",
    "expired"
];
export type IndexedState = Exclude<(typeof STATES)[number], "gone">;
export declare const STATE_NUMBERS: Readonly<Record<(typeof STATES)[number], number>>;
export interface TaskKind extends Pick<TaskSpec, "queue" | "repeat" | "on" | "memoryMb" | "needs"> {
    readonly handler?: string;
    readonly command?: string;
    readonly schedule?: string;
    readonly attemptsMax: number;
}
export interface WorkerPlace {
    readonly workerId: string;
    readonly host?: string;
    readonly release?: string;
}
export interface IndexedTask {
    readonly taskId: TaskId;
    readonly state: IndexedState;
    readonly submittedAt: number;
    readonly kind?: TaskKind;
    readonly tags?: Tags;
    readonly worker?: WorkerPlace;
    readonly attempts: number;
    readonly notBefore?: number;
    readonly suspended?: true;
    readonly signals?: readonly string[];
    readonly startedAt?: number;
    readonly finishedAt?: number;
    readonly cause?: {
        readonly id: string;
        readonly code: string;
        readonly message: string;
    };
}
