import { isTaskId, type TaskId } from '@reeve/tasks';

// Registered, so that a worker and the programs in it agree across two copies of this package.
const KEY = Symbol.for('reeve.task');

const WAITS = Symbol.for('reeve.task.waits');

type Place = { [KEY]?: () => TaskId | undefined; [WAITS]?: () => () => void };

/** Makes known in this process whose attempt the code that asks belongs to. */
export function setCurrentTaskProvider(current: () => TaskId | undefined): void {
  (globalThis as Place)[KEY] = current;
}

/** Has `onWait` called when an attempt begins to wait for another task; it gives what is called at the end. */
export function setWaitListener(onWait: () => () => void): void {
  (globalThis as Place)[WAITS] = onWait;
}

/** Says that the attempt to which this code belongs waits for another task, until the returned function is called. */
export function waitForTask(): () => void {
  return (globalThis as Place)[WAITS]?.() ?? (() => {});
}

/** The task whose attempt this code belongs to: that of a handler, or `ofProgram`, whose command has started this program. */
export function currentTask(ofProgram = ''): TaskId | undefined {
  return (globalThis as Place)[KEY]?.() ?? (isTaskId(ofProgram) ? ofProgram : undefined);
}
