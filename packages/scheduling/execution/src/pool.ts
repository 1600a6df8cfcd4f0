/** The attempt pool and its in-process executor, without a worker session. */
export * from './in-process/in-process-executor.ts';
export * from './pool/handler-limits.ts';
export * from './pool/pool-error.ts';
export * from './pool/serve-request.ts';
export * from './pool/start-gate.ts';
export * from './pool/worker-pool.ts';
export * from './runtime.ts';
