/** Internal API for Reeve's own processes that track all tasks. */

export { mergePages } from '@reeve/operations/history/merge-pages';
export {
  checkBreakerPolicy,
  checkBreakerTarget,
  closeBreaker,
  removeBreaker,
  setBreaker,
} from '@reeve/operations/limits/breaker-settings';
export {
  buildOverview,
  type TaskSurvey,
  type WaitingGroup,
  withStranded,
} from '@reeve/operations/query/build-overview';
export { type ClusterState, readClusterState } from '@reeve/operations/query/cluster-state';
export { type HandlerSummary, handlersOf } from '@reeve/operations/query/handler-summaries';
export { surveyCluster } from '@reeve/operations/query/overview-reader';
export { verifyBlobs } from '@reeve/operations/verify-blobs';
export { listWebhookSecrets, WebhookKeyStore, type WebhookKeys } from '@reeve/operations/webhooks/webhook-keys';
export type { ReconnectingClient } from '@reeve/sdk-core/connection/reconnecting-client';
export { getSession } from '@reeve/sdk-core/connection/session-access';
export type { EmitRequest } from '@reeve/sdk-core/events/emit-request';
export { Emitter } from '@reeve/sdk-core/events/emitter';
export { type Incomplete, toIncomplete } from '@reeve/sdk-core/history/history-client';
export { readOnceRelayed } from '@reeve/sdk-core/results/outbox-rows';
export { SubmittedTask } from '@reeve/sdk-core/results/submitted-task';
export {
  limitKeys,
  type Pausable,
  pauseTasks,
  type QueueChange,
  resumeTasks,
  setSetting,
  updateQueue,
} from '@reeve/sdk-core/settings/queue-changes';
export {
  checkRate,
  checkRateTarget,
  listRateLimits,
  readRateLimits,
  removeRateLimit,
  setRateLimit,
} from '@reeve/sdk-core/settings/rate-settings';
export { Throttles } from '@reeve/sdk-core/settings/throttles';
export { withSender } from '@reeve/sdk-core/signals/signals';
export { createStreamResponse } from '@reeve/sdk-core/streams/stream-response';
export { withCallerTrace } from '@reeve/sdk-core/submit/build-task';
export { isNotifyUrl } from '@reeve/sdk-core/submit/task-request';
export { seal, unseal } from '@reeve/sdk-core/tokens/seal';
export { openToken, readTokenKey, sealToken, type TokenClaims } from '@reeve/sdk-core/tokens/task-token';
export { parseTokenOptions } from '@reeve/sdk-core/tokens/token-options';
export { readTokenTaskId } from '@reeve/sdk-core/tokens/token-text';
export { type BucketStats, readBucketStats } from '@reeve/sdk-core/waiting/bucket-sample';
export { explainTasks } from '@reeve/sdk-core/waiting/explain-tasks';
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
} from '@reeve/sdk-core/waiting/limits';
export {
  decodeWorkerAnnouncement,
  MembershipReader,
  type WorkerChange,
} from '@reeve/sdk-core/waiting/membership-reader';
export {
  type Bucket,
  listFolders,
  type Running,
  scanAssignments,
  scanBuckets,
} from '@reeve/sdk-core/waiting/task-scan';
export { buildExplainer, NO_PRIMARY, NO_TASK_FACTS } from '@reeve/sdk-core/waiting/waiting-facts';
export { ChangeFeed } from '@reeve/sdk-core/watch/change-feed';
export { buildWorkflowReport } from '@reeve/sdk-core/workflows/workflow-report';
export { childTime } from '@reeve/task-store/child-id';
export { readTaskValue } from './read-task-value.ts';
