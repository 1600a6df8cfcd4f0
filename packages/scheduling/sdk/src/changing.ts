/** What changes many tasks at once, for processes of Reeve itself. */
export { type ChangeProgress, changeTasks } from './admin/change-tasks.ts';
export { MatchingTasks } from './query/matching-tasks.ts';
export { readUnread } from './query/read-unread.ts';
