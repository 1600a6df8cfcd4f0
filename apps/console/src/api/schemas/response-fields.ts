import * as z from 'zod';

// The fields that responses of several kinds have.

export const time = z.int().min(0).describe('Milliseconds since the epoch.');
/** Records written by masters and workers, whose clocks and jittered delays are not whole milliseconds. */
export const recordTime = z.number().describe('Milliseconds since the epoch. May be fractional.');
export const count = z.int().min(0);
export const labels = z.record(z.string(), z.string());
export const taskId = z
  .string()
  .meta({ description: 'Task id, a UUIDv7.', examples: ['0198f2a1-7c3e-7d10-8a51-3f0c9d2e4b17'] });

const TASK_STATES = ['waiting', 'running', 'succeeded', 'failed', 'cancelled', 'lost', 'expired'] as const;
export const taskState = z.enum(TASK_STATES).meta({ id: 'TaskState' });

export const loading = {
  reading: z
    .object({ tasks: count })
    .optional()
    .describe('Present while the console is still loading tasks, with the number remaining.'),
};

export const indexRange = {
  completeTo: time
    .optional()
    .describe('Present when the index is full. Some tasks submitted before this time are missing.'),
};

export const reason = z.looseObject({ code: z.string(), message: z.string() }).meta({ id: 'Reason' });

export const maskedMark = z
  .literal(true)
  .optional()
  .describe('Present when "[reeve:masked]" stands for sensitive values in this response.');

export const blobField = z
  .object({
    id: z.string(),
    bytes: z.int(),
    sha256: z.string(),
    preview: z.string().describe('The beginning of the JSON.'),
  })
  .meta({ id: 'BlobReference', description: 'Replaces a large value. Get it from /tasks/{id}/value.' })
  .optional();
