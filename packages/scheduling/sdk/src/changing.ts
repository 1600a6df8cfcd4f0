/** Bulk changes of tasks, for Reeve's own processes. */
export { type ChangeProgress, changeTasks } from './admin/change-tasks.ts';
export { RetryScope } from './admin/retry-scope.ts';
export { addArchivedMatches, indexArchived, toHistoryFilter } from './history/archived-index.ts';
export { MatchingTasks } from './query/matching-tasks.ts';
export { readUnread } from './query/read-unread.ts';
