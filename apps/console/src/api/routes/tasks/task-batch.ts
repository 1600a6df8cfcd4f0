import { ReeveError, type TaskRequest } from '@reeve/sdk';
import { SubmittedTask, withCallerTrace } from '@reeve/sdk/following';
import * as z from 'zod';
import { formatAuthor } from '../../../auth/caller.ts';
import { ApiError } from '../../api-error.ts';
import { KEY_HEADER, withDerivedIds } from '../../idempotency/idempotency-key.ts';
import { type ApiRoute, route, VALUE_BODY_BYTES_MAX } from '../../route.ts';
import { authorField } from '../../schemas/request-fields.ts';
import { submitted } from '../../schemas/responses.ts';
import { parseTaskRequest } from '../../schemas/task-request.ts';
import { authorizeTasks } from '../../tasks/authorize-submit.ts';
import { toSubmitResponse } from '../../tasks/submit-task.ts';

const TASKS_MAX = 1_000;

export const TASK_BATCH_ROUTE: ApiRoute = route({
  method: 'POST',
  path: '/tasks/batch',
  may: 'submit',
  enforcesQueues: true,
  operationId: 'submitTasks',
  bodyBytesMax: VALUE_BODY_BYTES_MAX,
  summary: 'Submit up to 1,000 tasks, unless one is invalid',
  description:
    'The error for an invalid task has its `index`. An `Idempotency-Key`, or an `id` in every task, makes the request safe to repeat.',
  body: z.strictObject({
    tasks: z.array(z.unknown()).max(TASKS_MAX).describe('Each like the body of a single submit, without `signal`.'),
    dryRun: z.boolean().optional().describe('Only check the tasks. The response lists none.'),
    by: authorField,
  }),
  response: z.object({ tasks: z.array(submitted) }).meta({ id: 'SubmittedTasks' }),
  headers: KEY_HEADER,
  about: ({ body }) => (body.dryRun ? undefined : { tasks: 'batch' }),
  run: async (context) => {
    const { state, caller, body, signal } = context;
    const requests = body.tasks.map((task, index) => withCallerTrace(parseTask(task, index), context.headers));
    await authorizeTasks(context, requests);
    if (body.dryRun) return { tasks: [] };
    const tasks = await state.reeve.submitAll(await withDerivedIds(context, requests), {
      signal,
      by: formatAuthor(caller, body.by),
    });
    for (const [index, task] of tasks.entries()) if (!SubmittedTask.hasMade(task)) context.onReplay?.(index);
    return { tasks: tasks.map(toSubmitResponse) };
  },
});

/** @throws ReeveError `invalid_task`, with the index */
function parseTask(given: unknown, index: number): TaskRequest {
  try {
    return parseTaskRequest(given);
  } catch (error) {
    if (!(error instanceof ApiError || error instanceof ReeveError)) throw error;
    const { advice } = error.facts;
    throw new ReeveError({ code: 'invalid_task', index, ...(advice && { advice }) }, error.message);
  }
}
