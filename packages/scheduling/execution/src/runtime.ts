/** Runs one attempt of a handler. Imports no client, so that runner processes start fast. */
export * from '@reeve/attempts/attempt/attempt-output';
export * from '@reeve/attempts/attempt/attempt-result';
export * from '@reeve/attempts/attempt/attempt-spec';
export * from '@reeve/attempts/attempt/messages';
export * from '@reeve/attempts/attempt/output-tail';
export * from '@reeve/attempts/attempt/task-error';
export * from '@reeve/attempts/handler/current-attempt';
export * from '@reeve/attempts/handler/progress-reporter';
export * from '@reeve/attempts/handler/running-attempt';
export * from '@reeve/attempts/handler/stall-watch';
export { type LogRecord, writeToWorkerLog } from '@reeve/attempts/handler/task-logger';
export type { Journal, LoadedJournal, WaitConditions } from '@reeve/attempts/journal/journal';
export type { ReplayHooks } from '@reeve/durable/engine/durable-attempt';
export type { Pace } from '@reeve/durable/engine/durable-pass';
export * from '@reeve/durable/hosts/run-handler';
export * from '@reeve/durable/hosts/run-options';
export * from '@reeve/durable/hosts/worker-hooks';
