import type { TaskId, TaskSpec } from './task.ts';
export declare function specBytes(taskId: TaskId, spec: TaskSpec): Buffer;
