import type { TaskId, TaskStatus } from '../tasks/index.ts';
export declare function resultOf(taskId: TaskId, status: TaskStatus): unknown;
