/** Runs one attempt of a handler. Imports no client, so that runner processes start fast. */
export * from './attempt/attempt-output.ts';
export * from './attempt/attempt-result.ts';
export * from './attempt/attempt-spec.ts';
export * from './attempt/messages.ts';
export * from './attempt/output-tail.ts';
export * from './attempt/task-error.ts';
export type { ReplayHooks } from './durable/durable-attempt.ts';
export type { Journal, LoadedJournal, WaitConditions } from './durable/journal.ts';
export type { Pace } from './durable/replay.ts';
export * from './handler/current-attempt.ts';
export * from './handler/progress-reporter.ts';
export * from './handler/run-handler.ts';
export * from './handler/run-options.ts';
export * from './handler/running-attempt.ts';
export * from './handler/stall-watch.ts';
export { type LogRecord, writeToWorkerLog } from './handler/task-logger.ts';
export * from './handler/worker-hooks.ts';
