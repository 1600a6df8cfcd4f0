/** The worker process: runs its assigned tasks in child processes and records their results. */
export {
  type AttemptReport,
  PoolError,
  type PoolFacts,
  type Registration,
  type RunnerUser,
  type RunningWorker,
  type ServedTaskLogs,
  type WorkerOptionFacts,
  type WorkerOptions,
  WorkerOptionsError,
  type WorkerReport,
} from '@reeve/execution';
export { type LoggedAttempt, TaskLogs } from './logs/task-logs.ts';
export { runWorker } from './run-worker.ts';
