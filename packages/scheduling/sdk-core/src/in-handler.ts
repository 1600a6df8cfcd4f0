/**
 * The parts of the SDK that runner processes need for child tasks. It does not import the client, so they start fast.
 */
export { isSignalName, isStepEntry, SIGNAL_NAME_RULE } from '@reeve/tasks/journal';
export { FALLBACK_HANDLER } from '@reeve/tasks/task';
export type {
  BroadcastHosts,
  ChildActivity,
  ChildAnswer,
  ChildMark,
  ChildPlacement,
  ChildRequest,
} from './children/child-request.ts';
export { findUnusableKey } from './encryption/decrypt.ts';
export { type EmitRequest, encodeEmit, requireEmitKey, takeEmit } from './events/emit-request.ts';
export { requireEventName } from './events/event.ts';
export { type Batching, findBatching } from './handlers/batch-mark.ts';
export { isInstance } from './handlers/classes.ts';
export { waitForTask } from './handlers/current-task.ts';
export { isDurable } from './handlers/durable-mark.ts';
export type { ChildOptions, StreamWriter, SubmitChild } from './handlers/handler.ts';
export { checkPayload, listNewParts, NEVER_STORED } from './handlers/schema-output.ts';
export {
  checkHandler,
  checkSubscriber,
  listSensitive,
  mergeDefaults,
  toAttemptOptions,
} from './options/handler-defaults.ts';
export { requireKnownOptions, takeOptions } from './options/known-options.ts';
export { pickStartOptions, type StartOptions } from './options/start-options.ts';
export { warnOnce } from './options/warnings.ts';
export { ReeveError, type ReeveFacts } from './reeve-error.ts';
export { CANCEL_OPTIONS, RETRY_OPTIONS } from './results/handle-options.ts';
export type { CancelOptions, RetryOptions, TaskHandle, TaskReport } from './results/task-handle.ts';
export { unwrapResult } from './results/task-result.ts';
export { invalid, quoteValue, requireMilliseconds, requireSignal, requireText } from './submit/argument-checks.ts';
export { checkedName, requireName } from './submit/handler-name.ts';
export { toTimestamp } from './submit/timestamp.ts';
export { convertEntry, decodeReport, decodeResult, encodePayload, encodeSignalPayload } from './values/stored-forms.ts';
