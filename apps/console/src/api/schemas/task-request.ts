import type { TaskRequest } from '@reeve/sdk';
import { checkStoredTask } from '@reeve/sdk/requests';
import { commandTaskSchema, handlerTaskSchema, optionSchemas } from '@reeve/sdk-core/options/option-schemas';
import * as z from 'zod';
import { validate } from './validate.ts';

const handlerTask = handlerTaskSchema.meta({ id: 'HandlerTaskRequest' });

const commandTask = commandTaskSchema.meta({
  id: 'CommandTaskRequest',
  description: 'Requires "argv" or "shell", and the "commands" right.',
});

/** Mirrors the SDK's `TaskRequest`. The SDK validates the values. */
export const taskRequest = z
  .union([handlerTask, commandTask], 'must be a task with "handler", "argv" or "shell", such as {"handler": "resize"}')
  .meta({ id: 'TaskRequest' });

const signalledTask = handlerTask
  .extend({
    signal: z
      .strictObject({
        name: z.string().describe('Name of the signal.'),
        payload: z.unknown().optional().describe('Any JSON value of up to 64 KiB.'),
        id: z.string().exactOptional().describe('Makes a repeated request send nothing. Default: the id of the task.'),
        by: z.string().exactOptional().describe('The sender to record, beside the name of the API key.'),
      })
      .describe('Signal for the durable task that holds the "unique" key, or else for the new task.'),
  })
  .meta({ id: 'SignalledTaskRequest' });

/** The body of a request that submits one task. */
export const submitRequest = z.union([taskRequest, signalledTask]);

/** Compiled, because a batch has a thousand tasks, and the interpreter tries each of their absent options. */
const compiled = { handlerTask: z.compile(handlerTask), commandTask: z.compile(commandTask) };

/** Like `pickTaskSchema`, for `submitRequest`. */
export function pickSubmitSchema(value: unknown): ReturnType<typeof pickTaskSchema> | typeof signalledTask {
  const schema = pickTaskSchema(value);
  return schema === compiled.handlerTask && typeof value === 'object' && value !== null && 'signal' in value
    ? signalledTask
    : schema;
}

/** Validates one task of a batch. @throws ApiError or ReeveError */
export function parseTaskRequest(given: unknown): TaskRequest {
  const request = validate<unknown>(pickTaskSchema(given), given) as TaskRequest;
  checkStoredTask(request);
  return request;
}

/** Picks the alternative that the client means, so that an error can name the offending field. */
function pickTaskSchema(value: unknown): typeof handlerTask | typeof commandTask {
  const isCommand = typeof value === 'object' && value !== null && ('argv' in value || 'shell' in value);
  return isCommand ? compiled.commandTask : compiled.handlerTask;
}

const { tags, fairnessKey, sensitive, encryptionKeyId } = optionSchemas;

/** Mirrors the SDK's `EmitRequest`. The SDK validates the values. */
export const emitRequest = z
  .strictObject({
    event: z.string().describe('Name of the event.'),
    payload: z.unknown().optional().describe('Any JSON value, passed to each subscriber.'),
    id: z.string().optional().describe('Up to 256 characters. Repeating it for the same event creates no task.'),
    idFor: z
      .union([z.number(), z.string()])
      .optional()
      .describe('How long the id is remembered at least: a duration or milliseconds. Default: 24 hours.'),
    ...{ tags, fairnessKey, sensitive, encryptionKeyId },
  })
  .meta({ id: 'EmitRequest' });
