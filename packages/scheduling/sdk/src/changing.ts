/** Bulk changes of tasks, for Reeve's own processes. */
export { type ChangeOrder, type ChangeProgress, changeTasks } from '@reeve/operations/changes/change-tasks';
export { repinTask, requireRepinTarget } from '@reeve/operations/changes/repin-tasks';
export { RetryScope } from '@reeve/operations/changes/retry-scope';
export { createRecheck, type Selection, selectTasks } from '@reeve/operations/changes/select-tasks';
export { takeLimited } from '@reeve/operations/changes/take-limited';
export { TaskDeleter } from '@reeve/operations/changes/task-deleter';
export {
  addArchivedMatches,
  countArchivedMatches,
  indexArchived,
  toHistoryFilter,
} from '@reeve/operations/history/archived-index';
export { listWithArchived } from '@reeve/operations/history/list-archived';
export { MatchingTasks } from '@reeve/operations/query/matching-tasks';
export { decryptPage } from '@reeve/operations/query/task-list';
export { getSession } from '@reeve/sdk-core/connection/session-access';
export { listReceivedKeys } from '@reeve/sdk-core/encryption/received-keys';
export { notErasedError } from '@reeve/sdk-core/history/history-client';
export { readUnread } from '@reeve/sdk-core/waiting/read-unread';
