/** The task model: records, codec, znode layout and retry decisions. */

export * from './attempt-history.ts';
export * from './codec.ts';
export * from './coordinator-clock.ts';
export * from './debounce.ts';
export * from './explain.ts';
export * from './features.ts';
export * from './handler-defaults.ts';
export * from './handler-pauses.ts';
export * from './layout.ts';
export * from './limit-key.ts';
export * from './live-settings.ts';
export * from './namespace-name.ts';
export * from './notice.ts';
export * from './precedence.ts';
export { programName } from './program-name.ts';
export * from './queue-name.ts';
export type { RecordResult, Refusal } from './record-result.ts';
export { decodeRetried, type Retried, withRetried } from './retried.ts';
export * from './retry.ts';
export * from './tags.ts';
export * from './task.ts';
export * from './task-id.ts';
export { offers, type TaskRequirements, toRequirements } from './task-requirements.ts';
export * from './unique-key.ts';
export * from './unique-parts.ts';
export * from './worker-demands.ts';
export { parseWorkflowName, workflowHandler } from './workflow-handler.ts';
