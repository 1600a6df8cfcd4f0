import { commandTaskSchema, handlerTaskSchema, optionSchemas } from '@reeve/sdk-core/options/option-schemas';
import * as z from 'zod';

export const taskOptions = optionSchemas;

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

/** Picks the alternative that the client means, so that an error can name the offending field. */
export function pickTaskSchema(value: unknown): typeof handlerTask | typeof commandTask {
  const isCommand = typeof value === 'object' && value !== null && ('argv' in value || 'shell' in value);
  return isCommand ? compiled.commandTask : compiled.handlerTask;
}
