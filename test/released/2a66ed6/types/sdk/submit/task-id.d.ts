import type { TaskId } from '../../tasks/index.ts';
export declare function newTaskId(): TaskId;
