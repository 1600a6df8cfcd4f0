/** The API for handler modules. It does not import the client, so runner processes start fast. */

export {
  type Emit,
  type EmitOptions,
  type Emitted,
  type EventDefinition,
  event,
  type TaskEmitOptions,
} from './events/event.ts';
export * from './handlers/batch-handler.ts';
export type * from './handlers/durable-context.ts';
export * from './handlers/durable-handler.ts';
export * from './handlers/handler.ts';
export type * from './handlers/payload-types.ts';
export * from './handlers/retry-after.ts';
export * from './handlers/schema.ts';
export type * from './handlers/task-logger.ts';
export * from './handlers/worker-definition.ts';
