/** The SDK for submitting, tracking and handling tasks. */

export type { RepinOptions } from '@reeve/operations/changes/repin-tasks';
export type {
  BulkCancelOptions,
  BulkMoveOptions,
  BulkOptions,
  BulkResult,
  BulkRetryOptions,
  Tasks,
} from '@reeve/operations/changes/tasks';
export type { Breaker } from '@reeve/operations/limits/breaker-settings';
export type { BreakerSubject, Breakers, SetBreakerOptions } from '@reeve/operations/limits/breakers';
export type { SettingOptions } from '@reeve/operations/limits/change-setting';
export type { KeyLimit, Keys, SetKeyLimitOptions } from '@reeve/operations/limits/key-limits';
export type { QueueReport, QueueSettings, Queues } from '@reeve/operations/limits/queues';
export type { RateSubject, Rates, SetRateOptions } from '@reeve/operations/limits/rates';
export type { TenantWeight, TenantWeights } from '@reeve/operations/limits/weights';
export type {
  CreatedNamespace,
  DeleteNamespaceOptions,
  NamespaceReport,
  Namespaces,
} from '@reeve/operations/namespaces/namespaces';
export type {
  LostWorker,
  NamespaceLead,
  Overview,
  QueueSummary,
  ReasonSummary,
  TaskCounts,
} from '@reeve/operations/query/overview';
export type { ReleaseSummary } from '@reeve/operations/query/releases';
export type { ListOptions, PageOptions, TaskPage, TaskSummary } from '@reeve/operations/query/task-list';
export type { BackfilledTick, BackfillOptions } from '@reeve/operations/schedules/backfill';
export {
  type ApplyOptions,
  type ApplyReport,
  checkSchedules,
  type PutOptions,
} from '@reeve/operations/schedules/schedule-apply';
export type { ScheduleReport } from '@reeve/operations/schedules/schedule-report';
export type {
  HandlerScheduleRequest,
  ScheduledTaskRequest,
  ScheduleRequest,
} from '@reeve/operations/schedules/schedule-request';
export type { PutReport, Schedules } from '@reeve/operations/schedules/schedules';
export type { TaskFate } from '@reeve/operations/schedules/task-fates';
export type { Subscriptions } from '@reeve/operations/subscriptions';
export type { Webhooks } from '@reeve/operations/webhooks/webhooks';
export type {
  RetryWorkflowOptions,
  SubmitWorkflowOptions,
  WorkflowReport,
  Workflows,
} from '@reeve/operations/workflows';
export type { PlannedCall } from '@reeve/run-log';
export { type Schedule, type TickCounts, type TickOutcome, type TicksRequest, ticksBetween } from '@reeve/schedules';
export type { CallOptions } from '@reeve/sdk-core/connection/call';
export type { EncryptionKey, EncryptionOptions } from '@reeve/sdk-core/encryption/keyring';
export * from '@reeve/sdk-core/handlers';
export type { AsStored, NotStorable } from '@reeve/sdk-core/handlers/as-stored';
export type {
  DebounceOptions,
  Duration,
  HandlerDefaults,
  HostResults,
  SubmitOptions,
  TaskOptionAliases,
  TaskOptions,
} from '@reeve/sdk-core/options/submit-options';
export * from '@reeve/sdk-core/reeve-error';
export type { FindQuery } from '@reeve/sdk-core/results/find-task';
export type { AnyOf, FilterTime, TaskFilter, TaskPhase, TaskState } from '@reeve/sdk-core/results/task-filter';
export type {
  CancelOptions,
  PendingSignal,
  RetryFlags,
  RetryOptions,
  RetryPromise,
  RetryResult,
  ShareableTaskHandle,
  SignalOptions,
  SignalReceipt,
  TaskHandle,
  TaskReport,
  TaskSteps,
  TokenOptions,
} from '@reeve/sdk-core/results/task-handle';
export type { RateLimit } from '@reeve/sdk-core/settings/rate-settings';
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
} from '@reeve/sdk-core/streams/stream-types';
export { checkTask } from '@reeve/sdk-core/submit/check-task';
export type { SubmitContext, SubmitMiddleware } from '@reeve/sdk-core/submit/middleware';
export type { SubmitManyOptions } from '@reeve/sdk-core/submit/submit-many';
export * from '@reeve/sdk-core/submit/task-id';
export type {
  CommandRequest,
  HandlerRequest,
  SubmitCommandOptions,
  SubmitHandlerOptions,
  SubmitSignal,
  TaskRequest,
} from '@reeve/sdk-core/submit/task-request';
export type { UniqueOptions, UniqueThen } from '@reeve/sdk-core/submit/unique-options';
export type { MasterSummary, PrimarySummary, WorkerSummary } from '@reeve/sdk-core/waiting/membership-reader';
export type { SlotShare } from '@reeve/sdk-core/waiting/slot-shares';
export type { WatchOptions } from '@reeve/sdk-core/watch/change-feed';
export type { PublishedChange, ReasonToWait, TaskChange } from '@reeve/sdk-core/watch/task-changes';
export type {
  Condition,
  SignalStep,
  SleepStep,
  Step,
  WithReferences,
  Workflow,
  WorkflowDefinition,
  WorkflowInput,
  WorkflowV3,
} from '@reeve/sdk-core/workflows/workflow-definition';
export type { BoundsChange, TaskDescription } from '@reeve/task-store';
export type {
  Assignment,
  BlobReference,
  Cancellation,
  ChunkEvent,
  DeviceIds,
  Devices,
  EmittedTask,
  ErrorDetail,
  EventSubscription,
  FailedTry,
  JournalEntry,
  NamespaceBounds,
  OpenWait,
  Outcome,
  PastAttempt,
  PrimaryFailure,
  Progress,
  ResetEvent,
  ResourceAmounts,
  Resources,
  Retried,
  RunningStep,
  Shard,
  StepTry,
  TaskError,
  TaskId,
  TaskSpec,
  TaskStatus,
  WaitingReason,
  WaitReference,
  WakeConditions,
  WorkerRecord,
} from '@reeve/tasks';
export type { Reference, StepSummary } from '@reeve/workflows';
export * from './reeve.ts';
