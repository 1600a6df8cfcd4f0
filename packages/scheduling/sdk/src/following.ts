/** Internal API for Reeve's own processes that track all tasks. */

export {
  limitKeys,
  type Pausable,
  pauseTasks,
  type QueueChange,
  resumeTasks,
  setSetting,
  updateQueue,
} from './admin/queue-changes.ts';
export { childTime } from './children/child-id.ts';
export type { ReconnectingClient } from './connection/reconnecting-client.ts';
export { getSession } from './connection/session-access.ts';
export { withSender } from './durable/signals.ts';
export type { EmitRequest } from './events/emit-request.ts';
export { Emitter } from './events/emitter.ts';
export { readSubscriptions } from './events/subscriptions.ts';
export { type Incomplete, toIncomplete } from './history/history-client.ts';
export { mergePages } from './history/merge-pages.ts';
export { type BucketStats, readBucketStats } from './query/bucket-stats.ts';
export { buildOverview, type TaskSurvey, type WaitingGroup, withStranded } from './query/build-overview.ts';
export { type ClusterState, readClusterState } from './query/cluster-state.ts';
export { explainTasks } from './query/explain-tasks.ts';
export { type HandlerSummary, handlersOf } from './query/handler-summaries.ts';
export {
  type PausesAndLimits,
  readFailureRates,
  readHandlerPauses,
  readKeyLimits,
  readMaxBacklogs,
  readPausesAndLimits,
  readQueueLateness,
  readQueueLimits,
  readQueuePauses,
} from './query/limits.ts';
export { MembershipReader } from './query/membership-reader.ts';
export { surveyCluster } from './query/overview-reader.ts';
export { type Bucket, listFolders, type Running, scanAssignments, scanBuckets } from './query/task-scan.ts';
export { buildExplainer, NO_PRIMARY, NO_TASK_FACTS } from './query/waiting-facts.ts';
export {
  checkBreakerPolicy,
  checkBreakerTarget,
  closeBreaker,
  removeBreaker,
  setBreaker,
} from './rates/breaker-settings.ts';
export {
  checkRate,
  checkRateTarget,
  listRateLimits,
  readRateLimits,
  removeRateLimit,
  setRateLimit,
} from './rates/rate-settings.ts';
export { Throttles } from './rates/throttles.ts';
export { readOnceRelayed } from './results/outbox-rows.ts';
export { SubmittedTask } from './results/submitted-task.ts';
export { createStreamResponse } from './streams/stream-response.ts';
export { withCallerTrace } from './submit/caller-trace.ts';
export { isNotifyUrl } from './submit/notify-url.ts';
export { seal, unseal } from './tokens/seal.ts';
export { openToken, readTokenKey, sealToken, type TokenClaims } from './tokens/task-token.ts';
export { parseTokenOptions } from './tokens/token-options.ts';
export { readTokenTaskId } from './tokens/token-text.ts';
export { readTaskValue } from './values/read-task-value.ts';
export { verifyBlobs } from './values/verify-blobs.ts';
export { ChangeFeed } from './watch/change-feed.ts';
export { decodeWorkerAnnouncement, type WorkerAnnouncement, type WorkerChange } from './watch/worker-change.ts';
export { listWebhookSecrets, WebhookKeyStore, type WebhookKeys } from './webhooks/webhook-keys.ts';
export { buildWorkflowReport } from './workflows/workflow-report.ts';
