import type * as z from 'zod';
import type { taskRequest } from '../schemas/task-request.ts';

/** Summarizes a submission for the audit log, which merges consecutive identical entries. */
export function summarizeSubmission(body: z.infer<typeof taskRequest> | undefined): Record<string, unknown> {
  if (body === undefined) return { tasks: 'batch' };
  const { queue = 'default' } = body;
  return 'handler' in body
    ? { handler: body.handler, queue }
    : { command: body.shell === undefined ? body.argv[0] : 'sh', queue };
}
