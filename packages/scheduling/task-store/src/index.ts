/** Reads and fenced writes of task records on the coordinator. */
export { BatchStore, readBatchAt, readBatchedTasks, readBatches, sortDecisions } from './batch-store.ts';
export { CompletionError, type CompletionFacts, type OwnedCompletion, provesGone } from './completion-store.ts';
export * from './initialise.ts';
export { countFitting, type MultiWrite, writeMulti } from './multi-write.ts';
export * from './namespace-bounds.ts';
export * from './namespace-store.ts';
export * from './primary-store.ts';
export { existAll, readAll, toSpecResult } from './read-records.ts';
export { type GuardedOptions, RunGuard, runNumber } from './run-guard.ts';
export { specBytes } from './spec-bytes.ts';
export { SpecCache } from './spec-cache.ts';
export { type KeySearch, sweepKeys } from './stale-keys.ts';
export { TaskChangesStore } from './task-changes-store.ts';
export * from './task-store.ts';
export * from './task-store-error.ts';
export * from './unique-store.ts';
export * from './worker-store.ts';
