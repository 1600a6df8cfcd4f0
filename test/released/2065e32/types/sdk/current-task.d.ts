import { type TaskId } from '../tasks/index.ts';
export declare function tellCurrentTask(current: () => TaskId | undefined): void;
export declare function tellWaits(onWait: () => () => void): void;
export declare function waitForTask(): () => void;
export declare function currentTask(ofProgram?: string): TaskId | undefined;
