/** `reeve/handlers`: the API for handler modules. It does not import the client, so runner processes start fast. */
export type * from '@reeve/sdk-core/handlers';
export {
  batchHandler,
  DoNotRetry,
  defineWorker,
  durableHandler,
  event,
  handler,
  RetryAfter,
  StepFailedError,
} from '@reeve/sdk-core/handlers';
