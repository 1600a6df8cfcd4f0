/** Reads and fenced writes of task records on the coordinator. */

export { BATCH_BODY_BYTES_MAX, BATCH_VALUES_MAX, type BlobValue, decodeBatch } from './blobs/blob-batch.ts';
export * from './blobs/blob-client.ts';
export * from './blobs/blob-problems.ts';
export * from './blobs/blob-protocol.ts';
export { readBlobReferences } from './blobs/blob-references.ts';
export * from './blobs/blob-store-record.ts';
export { BlobWaits } from './blobs/blob-waits.ts';
export { ByteBudget } from './blobs/byte-budget.ts';
export { TRANSFER_MS_MAX, TransferDeadline } from './blobs/transfer-deadline.ts';
export * from './cluster/backup-record.ts';
export * from './cluster/capacity.ts';
export * from './cluster/initialise.ts';
export * from './cluster/namespace-bounds.ts';
export * from './cluster/namespace-store.ts';
export * from './cluster/outbox-states.ts';
export { hasServerFeature } from './cluster/server-features.ts';
export { mayHaveHardQuota, removeQuota } from './cluster/znode-quotas.ts';
export type { KeyedChild } from './families/child-keys.ts';
export { hasFailedEarlier, isEarlierOutcome, isResumedFor } from './families/due-children.ts';
export { FamilyLog, hasBegun, listOwnReleases, loadWorkflows, type TaskLog } from './families/family-log.ts';
export { type FamilyTask, readFamilyOutlines, readFamilyTask } from './families/family-task.ts';
export { type FamilyTarget, IdScan, listAllTasks } from './families/id-scan.ts';
export { findStraggler, type LeftWork, listOpenUndos, readLeftWork } from './families/left-work.ts';
export { requireResumable } from './families/needed-tasks.ts';
export { markPlainParent } from './families/plain-children.ts';
export { planTaskRetry, type RetryWrite } from './families/plan-task-retry.ts';
export { listPredecessors, withPredecessorsOf } from './families/predecessors.ts';
export { type PageWriter, readStoredRecord, writePages } from './families/record-pages.ts';
export { type RequestProgress, RetryStore, toPrepareRequest } from './families/retry-store.ts';
export { planStop } from './families/stop-plan.ts';
export { openFamily, toFamily } from './families/stored-family.ts';
export { listHorizonPaths, mayBeArchived, toHorizon } from './history/history-horizon.ts';
export { countMissingProcesses, countRunning, findMissingStandby } from './history/history-standby.ts';
export * from './history/history-store.ts';
export { toHistoryTlsOptions } from './history/history-tls.ts';
export { addBucket, listFolders, planJournalDeletes } from './journals/journal-folders.ts';
export { JournalStore } from './journals/journal-store.ts';
export { readJournal, readJournalZnodes } from './journals/read-journal.ts';
export { type Join, listJoiners, recordJoins } from './keys/join-store.ts';
export { planUndoneMarkers, readKeys } from './keys/key-holders.ts';
export { findOnceMarked, markOnceAncestors } from './keys/once-store.ts';
export { type KeySearch, sweepKeys } from './keys/stale-keys.ts';
export * from './keys/throttle-store.ts';
export * from './keys/unique-store.ts';
export { requireCurrentData, toDataRecord } from './migration/data-version.ts';
export {
  countFitting,
  failedMultiPart,
  ITEM_BYTES_MAX,
  type MultiWrite,
  measureParts,
  type Refusals,
  writeMulti,
  writeOne,
} from './multi-write.ts';
export { BatchStore, readBatchAt, readBatchedTasks, readBatches, sortDecisions } from './primary/batch-store.ts';
export { type CancelledTask, CascadeStore, readAncestors } from './primary/cascade-store.ts';
export { readHandlerFailures } from './primary/handler-failures.ts';
export * from './primary/primary-store.ts';
export { type StoredGrant, submitGranted, watchSlotGrant } from './primary/slot-grant-store.ts';
export * from './reads/change-zxid.ts';
export { readOutlines, readPages, sampleOutlines } from './reads/read-pages.ts';
export {
  existAll,
  findRecord,
  readAll,
  readZnode,
  readZnodes,
  toNames,
  toRecordResult,
  toSpecResult,
  toZnode,
  unwrapRecord,
} from './reads/read-records.ts';
export { BYTES_PER_READ, countTasksPerRead, estimateTaskBytes } from './reads/read-sizes.ts';
export { readWaitingTasks, type UnreadTask } from './reads/read-waiting-tasks.ts';
export { forwardSignals } from './signal-starts/forward-signals.ts';
export { decodeStartSignal } from './signal-starts/start-signals.ts';
export { type SignalledSubmit, submitWithSignal } from './signal-starts/submit-with-signal.ts';
export type { Target } from './target.ts';
export * from './task-store-error.ts';
export { findCleanUpTasks } from './tasks/clean-up-tasks.ts';
export { type DefaultsResult, storeDefaults } from './tasks/defaults-writes.ts';
export { type EventOffers, EventStore, type StoredEvent } from './tasks/event-store.ts';
export { readOriginalTimes } from './tasks/original-times.ts';
export { findReplaced, markReruns } from './tasks/rerun-store.ts';
export { type GuardedOptions, isQueuedAfter, RunGuard, runNumber } from './tasks/run-guard.ts';
export { SensitiveStore } from './tasks/sensitive-store.ts';
export { specBytes } from './tasks/spec-bytes.ts';
export { SpecCache } from './tasks/spec-cache.ts';
export { TaskChangesStore } from './tasks/task-changes-store.ts';
export * from './tasks/task-store.ts';
export { readOpenWaits } from './waits/open-waits.ts';
export { type SendResult, type SignalSender, SignalStore } from './waits/signal-store.ts';
export { findSendingRun } from './waits/step-signals.ts';
export { WaitChecker } from './waits/wait-checker.ts';
export { readCancellation } from './workers/cancel-requests.ts';
export { CompletionError, type CompletionFacts, type OwnedCompletion, provesGone } from './workers/completion-store.ts';
export { type PermitEnd, PermitStore, type StoredPermit } from './workers/permit-store.ts';
export { StreamStore } from './workers/stream-store.ts';
export { recordWorkerStop, type WorkerStop } from './workers/worker-stops.ts';
export * from './workers/worker-store.ts';
