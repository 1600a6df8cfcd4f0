import { onAbort } from '@reeve/base/signals';
import { isStreamName, parseEventId, STREAM_NAME_RULE } from '@reeve/tasks';
import * as z from 'zod';
import { type ApiRoute, route } from '../route.ts';
import { readRequestedTask } from '../tasks/requested-task.ts';

export const TASK_STREAM_ROUTE: ApiRoute = route({
  method: 'GET',
  path: '/tasks/{id}/stream',
  may: 'payloads',
  enforcesQueues: true,
  operationId: 'streamTask',
  summary: 'Follow the streams, published state and outcome of a task',
  description:
    'Server-sent events, each with a JSON object whose `type` is `chunk`, `reset`, `published`, `waits`, `finished` or `unavailable`.',
  query: z.strictObject({
    name: z
      .string()
      .refine(isStreamName, `expected ${STREAM_NAME_RULE}`)
      .optional()
      .describe('Stream name. Default: all streams.'),
    after: z
      .string()
      .refine((id) => parseEventId(id) !== undefined, 'expected the id of an earlier event, such as "4294967310-17"')
      .optional()
      .describe('Resume after the event with this id.'),
    lastEventId: z
      .string()
      .optional()
      .describe('Stands in for the header `Last-Event-ID`, which a new `EventSource` cannot set.'),
    waits: z
      .enum(['', 'true', 'false'])
      .optional()
      .describe('Also send the open signal waits, and each change of them.'),
  }),
  headers: { 'Last-Event-ID': 'Replaces `after`. With the id of the last event of a task, the status is 204.' },
  response: z.string(),
  contentType: 'text/event-stream',
  run: async (context) => {
    const { state, query, headers, signal, whileWaiting } = context;
    const task = state.reeve.task((await readRequestedTask(context)).taskId);
    const { after, name, lastEventId = '' } = query;
    const request = { headers, url: `?${new URLSearchParams({ lastEventId })}` };
    const waits = query.waits !== undefined && query.waits !== 'false';
    const options = { after, waits, streams: name === undefined ? undefined : [name] };
    // The response counts as a long poll until the client has left.
    return new Promise((resolve, reject) => {
      whileWaiting(async (stopping) => {
        resolve(task.streamResponse(request, { ...options, signal: AbortSignal.any([signal, stopping]) }));
        if (!signal.aborted) await new Promise<void>((left) => onAbort(signal, left));
      }).catch(reject);
    });
  },
});
