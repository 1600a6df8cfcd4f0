import type { SubmitOptions } from '@reeve/sdk';
import * as z from 'zod';

const ms = z.int().min(0);
const unique = z.union([
  z.string(),
  z.strictObject({
    key: z.string(),
    // biome-ignore lint/suspicious/noThenProperty: the option of the SDK has this name, and is never a function.
    then: z.string().exactOptional(),
    while: z.string().exactOptional(),
    scope: z.string().exactOptional(),
    forMs: ms.exactOptional(),
    replaceWithinMs: ms.exactOptional(),
  }),
]);

/** How a task is submitted, whatever it is. */
export const taskOptions = {
  id: z.string().exactOptional().meta({ description: 'a UUID version 7: submitting it again makes no second task' }),
  queue: z.string().exactOptional(),
  priority: z.int().exactOptional(),
  delayMs: ms.exactOptional(),
  timeoutMs: ms.exactOptional().meta({ description: 'the most one attempt may run' }),
  retries: z.int().exactOptional(),
  backoffMs: ms.exactOptional(),
  backoffMaxMs: ms.exactOptional(),
  repeat: z.enum(['repeatable', 'once']).exactOptional(),
  keys: z.array(z.string()).exactOptional(),
  unique: unique.exactOptional(),
  on: z.record(z.string(), z.string()).exactOptional(),
  memoryMb: z.int().exactOptional(),
  tags: z.record(z.string(), z.string()).exactOptional().meta({ description: 'what people find it by' }),
  notify: z.string().exactOptional().meta({ description: 'an address that is told when the task has ended' }),
  retryOf: z.string().exactOptional().meta({ description: 'the task that this one repeats, with changes' }),
  trace: z.enum(['link', 'child']).exactOptional().meta({
    description:
      'where the console traces: what the spans of attempts are to the one that submits; "link" unless given',
  }),
} satisfies Readonly<Record<keyof SubmitOptions, z.ZodType>>;

const handlerTask = z
  .strictObject({
    handler: z.string().min(1).describe('Name of the handler to run.'),
    payload: z.unknown().optional().describe('Any JSON value, passed to the handler.'),
    ...taskOptions,
  })
  .meta({ id: 'HandlerTaskRequest' });

const commandTask = z
  .strictObject({
    argv: z
      .array(z.string())
      .default([])
      .describe('Program and arguments. With "shell", the values of $0, $1 and so on.'),
    shell: z.string().exactOptional().describe('Command line to run with sh -c.'),
    cwd: z.string().exactOptional().describe('Working directory.'),
    env: z.record(z.string(), z.string()).exactOptional().describe('Additional environment variables.'),
    ...taskOptions,
  })
  .meta({ id: 'CommandTaskRequest', description: 'Requires "argv" or "shell", and the "commands" right.' });

/** Mirrors the SDK's `TaskRequest`. The SDK validates the values. */
export const taskRequest = z
  .union([handlerTask, commandTask], 'must be a task with "handler", "argv" or "shell", such as {"handler": "resize"}')
  .meta({ id: 'TaskRequest' });

/** Picks the alternative that the client means, so that an error can name the offending field. */
export function pickTaskSchema(value: unknown): typeof handlerTask | typeof commandTask {
  const isCommand = typeof value === 'object' && value !== null && ('argv' in value || 'shell' in value);
  return isCommand ? commandTask : handlerTask;
}
