/** A worker without its processes: the session, the attempt pool and the executors that need no child process. */

export * from '@reeve/attempts/attempt/monotonic-clock';
export * from './in-process/in-process-pool.ts';
export * from './pool/workflow-executor.ts';
export * from './pool.ts';
export * from './session/lease.ts';
export * from './session/worker-record.ts';
export * from './session/worker-session.ts';
export * from './worker/running-worker.ts';
export * from './worker/worker.ts';
export * from './worker/worker-options.ts';
