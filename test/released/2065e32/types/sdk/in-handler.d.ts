export type { ChildAnswer, ChildMark, ChildPlace, ChildRequest } from './child-request.ts';
export { waitForTask } from './current-task.ts';
export type { ChildOptions, SubmitChild } from './handler.ts';
export { checkedName } from './handler-name.ts';
export { invalid } from './invalid-task.ts';
export { ReeveError } from './reeve-error.ts';
export type { CancelOptions, RetryOptions, TaskHandle, TaskReport } from './task-handle.ts';
export { resultOf } from './task-result.ts';
export { requireMilliseconds, requireSignal, requireText } from './untyped.ts';
