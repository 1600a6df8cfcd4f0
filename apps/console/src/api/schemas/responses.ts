// Response schemas. A schema with an `id` becomes a named component of the OpenAPI document.

export type { Emitted, EventSubscription } from '@reeve/sdk';
export * from './access-responses.ts';
export * from './cluster-responses.ts';
export * from './problem-response.ts';
export { taskState } from './response-fields.ts';
export * from './task-responses.ts';
