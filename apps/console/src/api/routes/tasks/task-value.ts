import type { TaskReport } from '@reeve/sdk';
import { readTaskValue } from '@reeve/sdk/following';
import { maskValue } from '@reeve/tasks';
import * as z from 'zod';
import { hasRight } from '../../../auth/caller.ts';
import { hideForeignTexts } from '../../../auth/foreign-errors.ts';
import { findMasks, maskView } from '../../../sensitive/open-masker.ts';
import {
  maskedError,
  maskedField,
  showTask,
  showView,
  type ViewContext,
  wantsRealValues,
} from '../../../sensitive/reveal.ts';
import { invalidArgument } from '../../api-error.ts';
import { type ApiRoute, route } from '../../route.ts';
import { maskedMark } from '../../schemas/response-fields.ts';
import { readRequestedTask } from '../../tasks/requested-task.ts';

export const TASK_VALUE_ROUTE: ApiRoute = route({
  method: 'GET',
  path: '/tasks/{id}/value',
  may: 'payloads',
  enforcesQueues: true,
  operationId: 'getTaskValue',
  summary: 'Get the whole result, payload or step result of a task',
  description:
    'Other responses hold a large value as a reference: `resultBlob`, `payloadBlob` or `valueBlob`. A value with sensitive parts, or any step result of a task with sensitive paths, requires the "reveal" right or `masked`.',
  query: z.strictObject({
    of: z.enum(['result', 'payload']).optional().describe('The value to return. Default: result.'),
    step: z.string().optional().describe('Return the result of this step or signal wait of a durable task instead.'),
    ...maskedField,
  }),
  response: z.object({ value: z.unknown(), masked: maskedMark }).meta({ id: 'TaskValue' }),
  run: async (context) => {
    const { state, signal } = context;
    const { of, step, masked } = context.query;
    if (of !== undefined && step !== undefined) throw invalidArgument('Give either "of" or "step".');
    const part = step === undefined ? (of ?? 'result') : { step };
    const report = await hideForeignTexts(context, await readRequestedTask(context));
    // Mask the report of a failed task first, because the error about its missing result quotes the task's error
    // message.
    const hasFailed = part === 'result' && report.status?.error !== undefined;
    const source = hasFailed ? await maskView(context, report, (masker) => masker.maskReport(report)) : undefined;
    const value = await readTaskValue(state.reeve, source ?? report, { part, signal });
    const shown = await showView(context, report, {
      real: { value },
      mask: (masker) => ({ value: masker.maskValue(value, typeof part === 'string' ? part : 'whole') }),
    });
    if (shown.masked && !masked) throw maskedError(context, typeof part === 'string' ? part : 'step', report.taskId);
    return shown;
  },
});

/** Answers a wait for a task, with a large result in place of its reference. A masked result is refused. */
export async function withResult(context: ViewContext, found: TaskReport): Promise<object> {
  const { state, caller, query, signal } = context;
  const { taskId, spec, status } = found;
  if (status === undefined || !hasRight(caller, 'payloads', spec.queue)) return showTask(context, found);
  const { resultBlob, ...inline } = status;
  const result = resultBlob === undefined ? status.result : await state.reeve.tasks.readValue(resultBlob, { signal });
  const masks = query.masked || wantsRealValues(context, spec.queue) ? undefined : await findMasks(context, found);
  if (masks !== undefined && maskValue(result, masks.result) !== result) throw maskedError(context, 'result', taskId);
  return showTask(context, resultBlob === undefined ? found : { ...found, status: { ...inline, result } });
}
