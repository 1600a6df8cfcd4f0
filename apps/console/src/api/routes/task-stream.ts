import { onAbort } from '@reeve/base/signals';
import { isStreamName, STREAM_NAME_RULE } from '@reeve/tasks';
import * as z from 'zod';
import { type ApiRoute, route } from '../route.ts';
import { LAST_EVENT_HEADER, streamFields, toStreamRequest } from '../schemas/stream-query.ts';
import { readRequestedTask } from '../tasks/requested-task.ts';

const streamName = z.string().refine(isStreamName, `expected ${STREAM_NAME_RULE}`);

export const TASK_STREAM_ROUTE: ApiRoute = route({
  method: 'GET',
  path: '/tasks/{id}/stream',
  may: 'payloads',
  enforcesQueues: true,
  operationId: 'streamTask',
  summary: 'Follow the streams, published state and outcome of a task',
  description:
    'Server-sent events, each with a JSON object whose `type` is `chunk`, `reset`, `published`, `waits`, `state`, `finished` or `unavailable`.',
  query: z.strictObject({
    name: z
      .union([streamName, z.array(streamName)])
      .optional()
      .describe('Stream name; may be repeated. Default: all streams.'),
    ...streamFields,
    state: z.enum(['', 'true', 'false']).optional().describe('Also send whether the task is waiting or running.'),
    waits: z
      .enum(['', 'true', 'false'])
      .optional()
      .describe('Also send the open signal waits, and each change of them.'),
  }),
  headers: LAST_EVENT_HEADER,
  response: z.string(),
  contentType: 'text/event-stream',
  run: async (context) => {
    const { state, query, signal, whileWaiting } = context;
    const task = state.reeve.task((await readRequestedTask(context)).taskId);
    const { after, name } = query;
    const request = toStreamRequest(context);
    const isOn = (flag = 'false') => flag !== 'false';
    const streams = name === undefined ? undefined : [name].flat();
    const options = { after, streams, waits: isOn(query.waits), state: isOn(query.state) };
    // The response counts as a stream until the client has left.
    return new Promise((resolve, reject) => {
      whileWaiting(async (stopping) => {
        resolve(task.streamResponse(request, { ...options, signal: AbortSignal.any([signal, stopping]) }));
        if (!signal.aborted) await new Promise<void>((left) => onAbort(signal, left));
      }).catch(reject);
    });
  },
});
