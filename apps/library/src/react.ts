/** `reeve/react`: follows a task from a React component. It imports nothing from Node.js. */
export type { TaskSnapshot, TaskTypes } from './browser/task-snapshot.ts';
export type { TaskActions, TaskRoute, TaskSource, TaskToken } from './browser/task-source.ts';
export type { TaskSignalOptions } from './browser/task-store.ts';
export { type UsedTask, useTask } from './react/use-task.ts';
