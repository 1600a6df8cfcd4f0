import { type TaskId, type TaskSpec } from '../tasks/index.ts';
export declare function specBytes(taskId: TaskId, spec: TaskSpec): Buffer;
