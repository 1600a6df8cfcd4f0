/** Bulk changes of tasks, for Reeve's own processes. */
export { type ChangeOrder, type ChangeProgress, changeTasks } from './admin/change-tasks.ts';
export { repinTask, requireRepinTarget } from './admin/repin-tasks.ts';
export { RetryScope } from './admin/retry-scope.ts';
export { createRecheck, type Selection, selectTasks } from './admin/select-tasks.ts';
export { takeLimited } from './admin/take-limited.ts';
export { TaskDeleter } from './admin/task-deleter.ts';
export { getSession } from './connection/session-access.ts';
export { listReceivedKeys } from './encryption/received-keys.ts';
export { decryptPage } from './query/task-list.ts';
export { addArchivedMatches, countArchivedMatches, indexArchived, toHistoryFilter } from './history/archived-index.ts';
export { notErasedError } from './history/history-client.ts';
export { listWithArchived } from './history/list-archived.ts';
export { MatchingTasks } from './query/matching-tasks.ts';
export { readUnread } from './query/read-unread.ts';
