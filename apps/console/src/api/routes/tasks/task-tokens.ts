import { ReeveError } from '@reeve/sdk';
import { parseTokenOptions, readOnceRelayed } from '@reeve/sdk/following';
import * as z from 'zod';
import { hasRight, requireRight } from '../../../auth/caller.ts';
import { readBearer } from '../../../auth/guard.ts';
import { hashKey } from '../../../auth/tokens/token-store.ts';
import { findMasks } from '../../../sensitive/open-masker.ts';
import { notAllowed } from '../../api-error.ts';
import { type ApiRoute, route } from '../../route.ts';
import { readRequestedTask } from '../../tasks/requested-task.ts';

export const TASK_TOKEN_ROUTE: ApiRoute = route({
  method: 'POST',
  path: '/tasks/{id}/tokens',
  may: 'payloads',
  enforcesQueues: true,
  operationId: 'createTaskToken',
  summary: 'Create a token with which a browser can follow this task',
  description:
    'The token works only on the routes under `/browser`, and ends with the API key. `signals` requires the `submit` right, `cancel` the `operate` right, and `streams` of a task with sensitive paths the `reveal` right.',
  body: z.strictObject({
    streams: z.array(z.string()).optional().describe('Up to 16 streams that it may read.'),
    signals: z.array(z.string()).optional().describe('Up to 16 signals that it may send.'),
    cancel: z.boolean().optional().describe('Whether it may cancel the task.'),
    expires: z
      .union([z.string(), z.number()])
      .optional()
      .describe('A duration such as "1h", or milliseconds. At most 24 hours. Default: 15 minutes.'),
    by: z.string().optional().describe('The user that it is for. Recorded with its signals and cancellation.'),
  }),
  response: z.object({ token: z.string(), expiresAt: z.int() }).meta({ id: 'TaskToken' }),
  status: 201,
  headers: {},
  // Not audited: a token changes nothing that is stored, and an application creates one for every page view.
  about: () => undefined,
  run: async (context) => {
    const { state, caller, headers, body } = context;
    const key = readBearer(headers);
    if (key === undefined) {
      const advice = 'Send "Authorization: Bearer KEY".';
      throw notAllowed('Only an API key can create a task token, not a session.', advice);
    }
    const { expiresMs, ...grant } = parseTokenOptions(body);
    if (grant.signals.length > 0) requireRight(caller, 'submit');
    if (grant.cancel) requireRight(caller, 'operate');
    const { taskId, spec, archived } = await readOnceRelayed(() => readRequestedTask(context));
    if (archived)
      throw new ReeveError(
        { code: 'stream_expired', taskId },
        `Task ${taskId} is archived, so a token cannot reach it.`,
      );
    const needsReveal = grant.streams.length > 0 && !hasRight(caller, 'reveal', spec.queue);
    if (needsReveal && (await findMasks(context, { spec })) !== undefined) {
      const advice = 'Create the token with an API key that has the "reveal" right.';
      const message = `Task ${taskId} has sensitive values, so its streams require the "reveal" right.`;
      throw notAllowed(message, advice);
    }
    const expiresAt = Math.min(Date.now() + expiresMs, caller.expiresAt ?? Number.POSITIVE_INFINITY);
    const claims = { ...grant, taskId, submittedAt: spec.submittedAt, expiresAt, keyHash: hashKey(key) };
    return { token: await state.taskTokens.seal(claims), expiresAt };
  },
});
