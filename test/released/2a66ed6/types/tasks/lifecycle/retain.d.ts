import type { TaskSpec, TaskStatus } from '../records/task.ts';
export declare const RETAIN_GRACE_MS = 30000;
export declare function findRetainMs({ retainMs }: Pick<TaskSpec, "retainMs">, status: TaskStatus): number | undefined;
