/** `reeve/http`: a client of the console's HTTP API for any runtime with `fetch`. Nothing that it imports may use Node. */
export type { CallOptions } from './connection/call.ts';
export type { EncryptionKey, EncryptionOptions } from './encryption/keyring.ts';
export { type EmitOptions, type Emitted, type EventDefinition, event } from './events/event.ts';
export type { HandlerInput, HandlerReference, HandlerResult } from './handlers/handler-reference.ts';
export type { HttpOptions } from './http/console-target.ts';
export type { FollowOptions } from './http/follow-events.ts';
export {
  connect,
  type HttpConnectOptions,
  type HttpReeve,
} from './http/http-reeve.ts';
export type { HttpTaskHandle } from './http/http-task.ts';
export { type BrowserTask, openTask, type RouteOptions, type TokenAccess } from './http/open-task.ts';
export type { HandlerDefaults, HostResults, SubmitOptions } from './options/submit-options.ts';
export { ReeveError, type ReeveErrorCode, type ReeveFacts } from './reeve-error.ts';
export type { FindQuery } from './results/find-task.ts';
export type { CancelOptions, SignalOptions, SignalReceipt, TaskReport, TokenOptions } from './results/task-handle.ts';
export type {
  FinishedEvent,
  FollowedEvent,
  PublishedEvent,
  StateEvent,
  StateEventOptions,
  StreamEvent,
  StreamOptions,
  StreamRequest,
  TaskEvent,
  TaskEventOptions,
  WaitEventOptions,
  WaitsEvent,
} from './streams/stream-types.ts';
export type { SubmitManyOptions } from './submit/submit-many.ts';
export { newTaskId } from './submit/task-id.ts';
export type { SubmitSignal, TaskRequest } from './submit/task-request.ts';
export { readTokenTaskId } from './tokens/token-text.ts';
