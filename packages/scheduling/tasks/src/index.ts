/** The task model: records, codec, znode layout and retry decisions. */

export { readContent } from '@reeve/base/values';
export * from './cluster/audit-layout.ts';
export * from './cluster/backups.ts';
export * from './cluster/history.ts';
export * from './cluster/notice.ts';
export * from './cluster/outboxes.ts';
export * from './deduplication/debounce.ts';
export * from './deduplication/unique-key.ts';
export * from './deduplication/unique-parts.ts';
export * from './durable/journal.ts';
export * from './durable/signal-audit.ts';
export * from './durable/signal-steps.ts';
export * from './durable/waits.ts';
export * from './explain/blob-wait.ts';
export * from './explain/explain.ts';
export { describeOpenBreaker, type Throttle } from './explain/throttle-reason.ts';
export * from './families/family-entry.ts';
export * from './families/family-record.ts';
export * from './families/family-request.ts';
export * from './families/need.ts';
export * from './lifecycle/attempt-history.ts';
export * from './lifecycle/coordinator-clock.ts';
export * from './lifecycle/deadlines.ts';
export * from './lifecycle/declared-options.ts';
export { dropDetails } from './lifecycle/drop-details.ts';
export * from './lifecycle/handler-defaults.ts';
export * from './lifecycle/handler-failures.ts';
export { buildKeyWait } from './lifecycle/key-wait.ts';
export * from './lifecycle/resumptions.ts';
export * from './lifecycle/retain.ts';
export {
  type Cut,
  decodeEarlierOutcomes,
  decodeRetried,
  decodeRetryCall,
  type EarlierOutcomes,
  type Retried,
  withoutPin,
  withRetried,
} from './lifecycle/retried.ts';
export * from './lifecycle/retry.ts';
export * from './lifecycle/workflow-handler.ts';
export * from './limits/backlogs.ts';
export * from './limits/breaker-guard.ts';
export * from './limits/breakers.ts';
export * from './limits/fairness.ts';
export * from './limits/handler-pauses.ts';
export * from './limits/kept-keys.ts';
export * from './limits/key-deadlock.ts';
export * from './limits/key-holds.ts';
export * from './limits/limit-key.ts';
export * from './limits/rate.ts';
export * from './limits/rate-limits.ts';
export * from './names/namespace-name.ts';
export { programName } from './names/program-name.ts';
export * from './names/queue-name.ts';
export * from './names/release-name.ts';
export * from './names/tags.ts';
export * from './placement/bundles.ts';
export * from './placement/device-pool.ts';
export * from './placement/pins.ts';
export * from './placement/resources.ts';
export * from './placement/slot-grant.ts';
export { offers, runsOnce, type TaskRequirements, toRequirements } from './placement/task-requirements.ts';
export * from './placement/worker-demands.ts';
export * from './records/blobs.ts';
export * from './records/canceller.ts';
export * from './records/codec.ts';
export * from './records/counts.ts';
export { DECLARED_FIELDS, type DeclaredOptions } from './records/declared-fields.ts';
export { cutText, hideTextTokens, isEncrypted } from './records/encrypted.ts';
export * from './records/events.ts';
export * from './records/layout.ts';
export { completeFirstLine } from './records/record-lines.ts';
export * from './records/record-result.ts';
export * from './records/task.ts';
export * from './records/task-id.ts';
export * from './records/task-progress.ts';
export * from './records/truncated-output.ts';
export { containsMask, type KeyPath, maskValue, type TaskMasks } from './sensitive/mask-value.ts';
export * from './sensitive/sensitive-paths.ts';
export * from './sensitive/task-masks.ts';
export * from './settings/ignored-settings.ts';
export * from './settings/live-settings.ts';
export * from './settings/precedence.ts';
export * from './streams/stream-events.ts';
export * from './streams/stream-log.ts';
export * from './streams/stream-records.ts';
export * from './streams/stream-writes.ts';
