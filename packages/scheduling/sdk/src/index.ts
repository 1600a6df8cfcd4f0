/** The SDK for submitting, tracking and handling tasks. */
export type { PlannedCall } from '@reeve/run-log';
export { type Schedule, type TickCounts, type TickOutcome, type TicksRequest, ticksBetween } from '@reeve/schedules';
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
export type { KeyLimit, KeyLimitOptions, Keys, SetKeyLimitOptions } from './admin/key-limits.ts';
export type { QueueOptions, QueueReport, QueueSettings, Queues } from './admin/queues.ts';
export type { RepinOptions } from './admin/repin-tasks.ts';
export type {
  BulkCancelOptions,
  BulkMoveOptions,
  BulkOptions,
  BulkResult,
  BulkRetryOptions,
  Tasks,
} from './admin/tasks.ts';
export type { TenantWeight, TenantWeights, WeightOptions } from './admin/weights.ts';
export type { CallOptions } from './connection/call.ts';
export type { EncryptionKey, EncryptionOptions } from './encryption/keyring.ts';
export type { Subscriptions } from './events/subscriptions.ts';
export type { AsStored, NotStorable } from './handlers/as-stored.ts';
export * from './handlers.ts';
export type { CreatedNamespace, DeleteNamespaceOptions, NamespaceReport, Namespaces } from './namespaces/namespaces.ts';
export type {
  DebounceOptions,
  Duration,
  HandlerDefaults,
  HostResults,
  SubmitOptions,
  TaskOptionAliases,
  TaskOptions,
} from './options/submit-options.ts';
export type { FindQuery } from './query/find-task.ts';
export type { MasterSummary, PrimarySummary, WorkerSummary } from './query/membership-reader.ts';
export type { LostWorker, NamespaceLead, Overview, QueueSummary, ReasonSummary, TaskCounts } from './query/overview.ts';
export type { ReleaseSummary } from './query/releases.ts';
export type { SlotShare } from './query/slot-shares.ts';
export type { AnyOf, FilterTime, TaskFilter, TaskPhase, TaskState } from './query/task-filter.ts';
export type { ListOptions, PageOptions, TaskPage, TaskSummary } from './query/task-list.ts';
export type { Breaker } from './rates/breaker-settings.ts';
export type { BreakerOptions, BreakerSubject, Breakers, SetBreakerOptions } from './rates/breakers.ts';
export type { RateLimit } from './rates/rate-settings.ts';
export type { RateOptions, RateSubject, Rates, SetRateOptions } from './rates/rates.ts';
export * from './reeve.ts';
export * from './reeve-error.ts';
export type { TaskFate } from './results/task-fates.ts';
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
} from './results/task-handle.ts';
export { type ApplyOptions, type ApplyReport, checkSchedules, type PutOptions } from './schedules/schedule-apply.ts';
export type { ScheduleReport } from './schedules/schedule-report.ts';
export type { HandlerScheduleRequest, ScheduledTaskRequest, ScheduleRequest } from './schedules/schedule-request.ts';
export type { BackfilledTick, BackfillOptions, PutReport, Schedules } from './schedules/schedules.ts';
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
export { checkTask } from './submit/check-task.ts';
export type { SubmitContext, SubmitMiddleware } from './submit/middleware.ts';
export type { SubmitSignal } from './submit/signal-submitter.ts';
export type { SubmitManyOptions } from './submit/submitter.ts';
export * from './submit/task-id.ts';
export type {
  CommandRequest,
  HandlerRequest,
  SubmitCommandOptions,
  SubmitHandlerOptions,
  TaskRequest,
} from './submit/task-request.ts';
export type { UniqueOptions, UniqueThen } from './submit/unique-options.ts';
export type { TokenOptions } from './tokens/token-options.ts';
export type { WatchOptions } from './watch/change-feed.ts';
export type { PublishedChange, ReasonToWait, TaskChange } from './watch/task-changes.ts';
export type { Webhooks } from './webhooks/webhooks.ts';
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
} from './workflows/workflow-definition.ts';
export type { RetryWorkflowOptions, SubmitWorkflowOptions, WorkflowReport, Workflows } from './workflows/workflows.ts';
