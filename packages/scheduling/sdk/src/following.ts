/** What a process needs that follows all tasks, beside what programs are offered. */
export { type BucketStats, readBucketStats } from './bucket-stats.ts';
export { ChangeFeed } from './change-feed.ts';
export { childTime } from './child-id.ts';
export { explainTasks } from './explain-tasks.ts';
export { Fleet } from './fleet.ts';
export { type HandlerSummary, handlersOf } from './handler-summaries.ts';
export {
  type Holds,
  holdsOn,
  readHandlerPauses,
  readHolds,
  readKeyLimits,
  readQueueLateness,
  readQueueLimits,
  readQueuePauses,
} from './limits.ts';
export type { Link } from './link.ts';
export { isNotifyUrl } from './notify-url.ts';
export {
  limitKeys,
  limitQueue,
  type Pausable,
  pauseTasks,
  type QueueChange,
  resumeTasks,
  setQueueLateness,
} from './queue-changes.ts';
export { sessionOf } from './session-of.ts';
export { SubmittedTask } from './submitted-task.ts';
export { type Bucket, listFolders, type Running, scanAssignments, scanBuckets } from './task-scan.ts';
export { busyWorkers } from './waiting-reasons.ts';
export { type WorkerChange, type WorkerSaid, workerSaid } from './worker-change.ts';
export { workflowReportOf } from './workflows.ts';
