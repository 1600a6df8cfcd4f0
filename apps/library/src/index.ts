/** The main entry point, `reeve`. Each entry point exports only the values that the manual names. */
export type * from '@reeve/sdk';
export {
  defineWorker,
  DoNotRetry,
  durableHandler,
  handler,
  RetryAfter,
  StepFailedError,
  checkTask,
  connect,
  newTaskId,
  Reeve,
  ReeveError,
  ticksBetween,
} from '@reeve/sdk';
export * from './worker.ts';
