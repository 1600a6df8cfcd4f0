import type { RetryResult } from '@reeve/sdk';
import * as z from 'zod';

export const plannedCall = z
  .object({
    taskId: z.string().describe('The task that made the call: the retried one, or a descendant.'),
    name: z.string(),
    kind: z
      .string()
      .describe('`step`, `sleep`, `signal`, `cancellation`, or `child`, which includes the tasks of a workflow.'),
    state: z.enum(['open', 'succeeded', 'failed', 'interrupted']),
    childId: z.string().optional(),
    renewed: z.literal(true).optional().describe('It gets a new idempotency key, or a new task.'),
    undone: z.literal(true).optional().describe('Its undo has completed, so its work no longer stands.'),
  })
  .meta({ id: 'PlannedCall' });

const calls = z.array(plannedCall).optional();

/** The fields of the response to a retry. */
export const retryPlanFields = {
  reopen: calls.describe('For a retry: up to 100 calls that run again.'),
  discard: calls.describe('Up to 100 calls that follow those. They run again if the task comes to them.'),
  kept: calls.describe('Up to 100 calls that follow a reopened one, and keep their outcomes.'),
};

export function toRetryResponse(
  { reopen, discard, kept }: RetryResult,
  { dryRun }: { readonly dryRun?: boolean | undefined },
) {
  return { done: dryRun ? 'planned' : 'retried', reopen: [...reopen], discard: [...discard], kept: [...kept] } as const;
}
