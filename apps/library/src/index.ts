/** The main entry point, `reeve`. Each entry point exports only the values that the manual names. */
export type * from '@reeve/sdk';
export {
  batchHandler,
  checkTask,
  connect,
  DoNotRetry,
  defineWorker,
  durableHandler,
  event,
  handler,
  newTaskId,
  Reeve,
  ReeveError,
  RetryAfter,
  StepFailedError,
  ticksBetween,
} from '@reeve/sdk';
export * from './worker.ts';
