import { isTaskId, type TaskId } from '@reeve/tasks';

// Global symbols, so that two copies of this package in one process share the state.
const KEY = Symbol.for('reeve.task');

const WAITS = Symbol.for('reeve.task.waits');

/** Ends a wait. If the attempt has no slot yet, its code must not continue before the returned promise resolves. */
export type EndWait = () => Promise<void> | undefined;

type Globals = { [KEY]?: () => TaskId | undefined; [WAITS]?: () => EndWait | undefined };

/** Sets the function that returns the task of the calling code. */
export function setCurrentTaskProvider(current: () => TaskId | undefined): void {
  (globalThis as Globals)[KEY] = current;
}

/**
 * Sets the listener for an attempt that starts waiting for another task. It returns a callback for the end of the wait.
 */
export function setWaitListener(onWait: () => EndWait | undefined): void {
  (globalThis as Globals)[WAITS] = onWait;
}

/** Marks the calling attempt as waiting for another task, until the returned function is called. */
export function waitForTask(): EndWait {
  return (globalThis as Globals)[WAITS]?.() ?? (() => undefined);
}

/** Returns the task of the calling handler, or else `processTaskId`, the command task that started this process. */
export function currentTask(processTaskId = ''): TaskId | undefined {
  return (globalThis as Globals)[KEY]?.() ?? (isTaskId(processTaskId) ? processTaskId : undefined);
}
