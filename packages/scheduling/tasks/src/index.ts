/** The task model: records, codec, znode layout and retry decisions. */

export * from './attempt-history.ts';
export * from './codec.ts';
export * from './coordinator-clock.ts';
export * from './explain.ts';
export * from './handler-pauses.ts';
export * from './layout.ts';
export * from './limit-key.ts';
export * from './live-settings.ts';
export * from './namespace-name.ts';
export * from './notice.ts';
export * from './precedence.ts';
export { programOf } from './program-of.ts';
export * from './queue-name.ts';
export type { Reading, Refusal } from './record-result.ts';
export { type Retried, retriedIn, withRetried } from './retried.ts';
export * from './retry.ts';
export * from './tags.ts';
export * from './task.ts';
export * from './task-id.ts';
export { offers, requirementsOf, type TaskRequirements } from './task-requirements.ts';
export * from './unique-key.ts';
export * from './unique-parts.ts';
export * from './worker-demands.ts';
export { workflowHandler, workflowOf } from './workflow-handler.ts';
