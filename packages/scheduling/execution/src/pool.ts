/** The attempt pool and its in-process executor, without a worker session. */

export * from '@reeve/attempts/attempt/serve-request';
export { MemoryStreams } from '@reeve/attempts/streams/memory-streams';
export { UndoTracker } from '@reeve/durable/undo/undo-tracker';
export { limitDeferral } from '@reeve/tasks/retry';
export * from './in-process/in-process-executor.ts';
export * from './pool/attempt-pool.ts';
export { BundleAttempts } from './pool/bundle-attempts.ts';
export * from './pool/executor.ts';
export * from './pool/handler-catalog.ts';
export * from './pool/pool-error.ts';
export type { StartAnswer } from './pool/start-gate.ts';
export * from './pool/worker-pool.ts';
export * from './runtime.ts';
