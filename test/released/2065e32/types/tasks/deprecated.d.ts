export { ClusterState as Picture, type ClusterStateListener as PictureListener, } from './cluster-state.ts';
export type { FinishedTasks as Shelf, } from './finished-tasks.ts';
export { BUCKET_FOLDERS as bucketFolders, } from './layout.ts';
export type { PendingTask as Candidate, } from './pending-task.ts';
export type { ReadyQueue as Lane, } from './ready-queue.ts';
export { type SchedulerCounts as BoardCounts, SchedulerState as Board, } from './scheduler-state.ts';
export { SPEC_DEFAULTS as specDefaults, } from './task.ts';
export type { TaskRequirements as Need, } from './task-requirements.ts';
export type { WorkerLoad as Seat, } from './worker-load.ts';
