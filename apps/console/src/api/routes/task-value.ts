import type { TaskReport } from '@reeve/sdk';
import { readTaskValue } from '@reeve/sdk/following';
import * as z from 'zod';
import { hasRight } from '../../auth/caller.ts';
import { redactTask } from '../../auth/redaction.ts';
import { ApiError } from '../api-error.ts';
import { type ApiRoute, type RequestContext, route } from '../route.ts';
import { readRequestedTask } from '../tasks/requested-task.ts';

export const TASK_VALUE_ROUTE: ApiRoute = route({
  method: 'GET',
  path: '/tasks/{id}/value',
  may: 'payloads',
  enforcesQueues: true,
  operationId: 'getTaskValue',
  summary: 'Get the whole result, payload or step result of a task',
  description: 'Other responses hold a large value as a reference: `resultBlob`, `payloadBlob` or `valueBlob`.',
  query: z.strictObject({
    of: z.enum(['result', 'payload']).optional().describe('The value to return. Default: result.'),
    step: z.string().optional().describe('Return the result of this step or signal wait of a durable task instead.'),
  }),
  response: z.object({ value: z.unknown() }).meta({ id: 'TaskValue' }),
  run: async (context) => {
    const {
      state,
      signal,
      query: { of, step },
    } = context;
    if (of !== undefined && step !== undefined)
      throw new ApiError({ code: 'invalid_argument' }, 'Give either "of" or "step".');
    const part = step === undefined ? (of ?? 'result') : { step };
    return { value: await readTaskValue(state.reeve, await readRequestedTask(context), { part, signal }) };
  },
});

/** Redacts a report, or puts its large result in place of the reference. */
export async function withResult(
  { state, caller, signal }: RequestContext<unknown, unknown>,
  report: TaskReport,
): Promise<object> {
  if (report.status?.resultBlob === undefined || !hasRight(caller, 'payloads', report.spec.queue))
    return redactTask(caller, report);
  const { resultBlob, ...status } = report.status;
  return { ...report, status: { ...status, result: await state.reeve.tasks.readValue(resultBlob, { signal }) } };
}
