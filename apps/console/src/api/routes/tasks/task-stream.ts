import { onAbort } from '@reeve/base/signals';
import type { FollowedEvent } from '@reeve/sdk';
import { createStreamResponse, type SubmittedTask } from '@reeve/sdk/following';
import { isStreamName, STREAM_NAME_RULE } from '@reeve/tasks';
import * as z from 'zod';
import {
  auditRevealOnce,
  findRevealedKeys,
  maskEvents,
  maskedError,
  maskedField,
  revealEvents,
  wantsRealValues,
} from '../../../sensitive/reveal.ts';
import { type ApiRoute, route } from '../../route.ts';
import { flagParameter } from '../../schemas/request-fields.ts';
import { LAST_EVENT_HEADER, streamFields, toStreamRequest } from '../../schemas/stream-query.ts';
import { readRequestedTask } from '../../tasks/requested-task.ts';

const streamName = z.string().refine(isStreamName, `expected ${STREAM_NAME_RULE}`);

export const TASK_STREAM_ROUTE: ApiRoute = route({
  method: 'GET',
  path: '/tasks/{id}/stream',
  may: 'payloads',
  enforcesQueues: true,
  operationId: 'streamTask',
  summary: 'Follow the streams, published state and outcome of a task',
  description:
    'Server-sent events, each with a JSON object whose `type` is `chunk`, `reset`, `published`, `waits`, `state`, `finished` or `unavailable`. Without the "reveal" right or `masked`, a sensitive value, or any chunk of a task with sensitive paths, ends it as `unavailable`.',
  query: z.strictObject({
    name: z
      .union([streamName, z.array(streamName)])
      .optional()
      .describe('Stream name; may be repeated. Default: all streams.'),
    ...streamFields,
    state: flagParameter.describe('Also send whether the task is waiting or running.'),
    waits: flagParameter.describe('Also send the open signal waits, and each change of them.'),
    maskPaths: flagParameter.describe(
      'Mask the sensitive paths of the published state and the result, but not the chunks, as for a task token.',
    ),
    ...maskedField,
  }),
  headers: LAST_EVENT_HEADER,
  response: z.string(),
  contentType: 'text/event-stream',
  run: async (context) => {
    const { state, query, signal, whileWaiting } = context;
    const { taskId, spec } = await readRequestedTask(context);
    const task = state.reeve.task(taskId) as SubmittedTask;
    const audit = auditRevealOnce(context, taskId);
    const keys = await findRevealedKeys(context, spec);
    const choose = async (masked: FollowedEvent, real: FollowedEvent) => {
      if (query.masked || (query.maskPaths && real.type !== 'chunk')) return masked;
      if (!wantsRealValues(context, spec.queue)) throw maskedError(context, 'stream', taskId);
      await audit();
      return real;
    };
    const { after, name } = query;
    const request = toStreamRequest(context);
    const streams = name === undefined ? undefined : [name].flat();
    const options = { after, streams, waits: query.waits === true, state: query.state === true };
    // The response counts as a stream until the client has left.
    return new Promise((resolve, reject) => {
      whileWaiting(async (stopping) => {
        const until = { ...options, signal: AbortSignal.any([signal, stopping]) };
        resolve(
          createStreamResponse(
            (given) => maskEvents(revealEvents(task.readEvents(given), keys, audit), { state, spec, choose }),
            request,
            until,
          ),
        );
        if (!signal.aborted) await new Promise<void>((left) => onAbort(signal, left));
      }).catch(reject);
    });
  },
});
