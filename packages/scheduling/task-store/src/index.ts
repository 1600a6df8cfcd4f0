/** Reads and fenced writes of task records on the coordinator. */
export * from './backup-record.ts';
export { BatchStore, readBatchAt, readBatchedTasks, readBatches, sortDecisions } from './batch-store.ts';
export { BATCH_BODY_BYTES_MAX, BATCH_VALUES_MAX, type BlobValue, decodeBatch } from './blobs/blob-batch.ts';
export * from './blobs/blob-client.ts';
export * from './blobs/blob-problems.ts';
export * from './blobs/blob-protocol.ts';
export { readBlobReferences } from './blobs/blob-references.ts';
export * from './blobs/blob-store-record.ts';
export { BlobWaits } from './blobs/blob-waits.ts';
export { ByteBudget } from './blobs/byte-budget.ts';
export { TRANSFER_MS_MAX, TransferDeadline } from './blobs/transfer-deadline.ts';
export { readCancellation } from './cancel-requests.ts';
export * from './capacity.ts';
export { type CancelledTask, CascadeStore, readAncestors } from './cascade-store.ts';
export * from './change-zxid.ts';
export { findCleanUpTasks } from './clean-up-tasks.ts';
export { CompletionError, type CompletionFacts, type OwnedCompletion, provesGone } from './completion-store.ts';
export { type DefaultsResult, storeDefaults } from './defaults-writes.ts';
export { type EventOffers, EventStore, type StoredEvent } from './event-store.ts';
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
export { readHandlerFailures } from './handler-failures.ts';
export { listHorizonPaths, mayBeArchived, toHorizon } from './history-horizon.ts';
export { countMissingProcesses, countRunning, findMissingStandby } from './history-standby.ts';
export * from './history-store.ts';
export { toHistoryTlsOptions } from './history-tls.ts';
export * from './initialise.ts';
export { type Join, JoinStore } from './join-store.ts';
export { addBucket, listFolders, planJournalDeletes } from './journal-folders.ts';
export { JournalStore } from './journal-store.ts';
export { planUndoneMarkers, readKeys } from './key-holders.ts';
export { requireCurrentData, toDataRecord } from './migration/data-version.ts';
export {
  countFitting,
  failedMultiPart,
  ITEM_BYTES_MAX,
  type MultiWrite,
  measureParts,
  writeMulti,
  writeOne,
} from './multi-write.ts';
export * from './namespace-bounds.ts';
export * from './namespace-store.ts';
export { OnceStore } from './once-store.ts';
export { readOpenWaits } from './open-waits.ts';
export * from './outbox-states.ts';
export { type PermitEnd, PermitStore, type StoredPermit } from './permit-store.ts';
export * from './primary-store.ts';
export { readJournal, readJournalZnodes } from './read-journal.ts';
export { readOutlines, readPages, sampleOutlines } from './read-pages.ts';
export { existAll, readAll, toRecordResult, toSpecResult, unwrapRecord } from './read-records.ts';
export { BYTES_PER_READ, countTasksPerRead, estimateTaskBytes } from './read-sizes.ts';
export { readWaitingTasks, type UnreadTask } from './read-waiting-tasks.ts';
export { RerunStore } from './rerun-store.ts';
export { type GuardedOptions, isQueuedAfter, RunGuard, runNumber } from './run-guard.ts';
export { SensitiveStore } from './sensitive-store.ts';
export { hasServerFeature } from './server-features.ts';
export { forwardSignals } from './signal-starts/forward-signals.ts';
export { decodeStartSignal } from './signal-starts/start-signals.ts';
export { type SignalledSubmit, submitWithSignal } from './signal-starts/submit-with-signal.ts';
export { type SendResult, type SignalSender, SignalStore } from './signal-store.ts';
export { type StoredGrant, submitGranted, watchSlotGrant } from './slot-grant-store.ts';
export { specBytes } from './spec-bytes.ts';
export { SpecCache } from './spec-cache.ts';
export { type KeySearch, sweepKeys } from './stale-keys.ts';
export { findSendingRun } from './step-signals.ts';
export { StreamStore } from './stream-store.ts';
export { TaskChangesStore } from './task-changes-store.ts';
export * from './task-store.ts';
export * from './task-store-error.ts';
export * from './throttle-store.ts';
export * from './unique-store.ts';
export { WaitChecker } from './wait-checker.ts';
export { recordWorkerStop, type WorkerStop } from './worker-stops.ts';
export * from './worker-store.ts';
export { mayHaveHardQuota, removeQuota } from './znode-quotas.ts';
