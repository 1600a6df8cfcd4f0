import { ignoreCodes } from '@reeve/base';
import { ReeveError } from '@reeve/sdk';
import * as z from 'zod';
import { maskedField, showTask } from '../../../sensitive/reveal.ts';
import { excerpt } from '../../excerpt.ts';
import { type ApiRoute, route } from '../../route.ts';
import { taskReport } from '../../schemas/responses.ts';
import { readRequestedTask } from '../../tasks/requested-task.ts';

export const FIND_TASK_ROUTE: ApiRoute = route({
  method: 'GET',
  path: '/tasks/find',
  may: 'read',
  enforcesQueues: true,
  operationId: 'findTask',
  summary: 'Get the task that last took a deduplication key',
  description: 'Requires exactly one of `handler`, `workflow` and `scope`. History is not searched.',
  query: z.strictObject({
    unique: z.string().describe('Key of the "unique" or "debounce" option.'),
    handler: z.string().optional().describe('Handler of the task.'),
    workflow: z.string().optional().describe('Name of the workflow.'),
    scope: z
      .enum(['all', 'commands'])
      .optional()
      .describe('"all" for a key with that scope, "commands" for a command.'),
    ...maskedField,
  }),
  response: taskReport,
  run: async (context) => {
    const { state, signal } = context;
    const { masked: _, view: __, ...query } = context.query;
    const task = await state.reeve.find(query, { signal });
    // Deduplication keys can be guessed, so an API key must not learn of those in other queues.
    const report =
      task && (await readRequestedTask({ ...context, params: { id: task.taskId } }).catch(ignoreCodes('not_allowed')));
    if (report === undefined)
      throw new ReeveError({ code: 'task_unknown' }, `No task has the deduplication key "${excerpt(query.unique)}".`);
    return showTask(context, report);
  },
});
