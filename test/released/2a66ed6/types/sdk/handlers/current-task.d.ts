import { type TaskId } from '../../tasks/index.ts';
export declare function setCurrentTaskProvider(current: () => TaskId | undefined): void;
export declare function setWaitListener(onWait: () => () => void): void;
export declare function waitForTask(): () => void;
export declare function currentTask(processTaskId?: string): TaskId | undefined;
