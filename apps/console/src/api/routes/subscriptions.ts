import { hash } from 'node:crypto';
import type { EmitRequest } from '@reeve/sdk/following';
import { parseTraceHeaders } from '@reeve/tasks';
import * as z from 'zod';
import { formatAuthor } from '../../auth/caller.ts';
import { expireSettings } from '../change-settings.ts';
import { readShared, SHARED_HEADER } from '../freshness.ts';
import { scopedKey } from '../idempotency/idempotency-key.ts';
import { type ApiRoute, route, VALUE_BODY_BYTES_MAX } from '../route.ts';
import { emitRequest } from '../schemas/task-request.ts';
import { authorizeEmit, getEmitter } from '../tasks/authorize-submit.ts';

const subscription = z
  .object({
    event: z.string(),
    handler: z.string(),
    queue: z.string().describe('Queue of its tasks.'),
    since: z.number().describe('When a worker first offered it.'),
    offeredAt: z.number().describe('When a worker last offered it. It may lag by an hour.'),
    workers: z.int().describe('Connected workers that offer it.'),
  })
  .meta({ id: 'Subscription' });

const emitted = z
  .object({
    tasks: z.array(z.object({ handler: z.string(), taskId: z.string() })).describe('One for each subscriber.'),
    duplicate: z.boolean().describe('An earlier emit had the same id. `tasks` are those of that emit.'),
  })
  .meta({ id: 'Emitted' });

export const SUBSCRIPTION_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'POST',
    path: '/emits',
    may: 'submit',
    enforcesQueues: true,
    operationId: 'emitEvent',
    bodyBytesMax: VALUE_BODY_BYTES_MAX,
    summary: 'Emit an event',
    description: 'Creates one task for each subscriber, all or none. The caller needs access to all their queues.',
    body: emitRequest,
    response: emitted,
    headers: { 'Idempotency-Key': 'Serves as the `id` of an emit that has none, for this API key alone.' },
    about: ({ body: { event } }) => ({ event }),
    run: async (context) => {
      const { state, caller, headers } = context;
      const request = context.body as EmitRequest;
      const key = scopedKey(context);
      await authorizeEmit(context, request);
      const plan = { by: formatAuthor(caller), trace: parseTraceHeaders(headers.traceparent, headers.tracestate) };
      const response = await getEmitter(state.reeve).emit(
        { ...request, id: request.id ?? (key && hash('sha256', key)) },
        plan,
      );
      if (response.duplicate) context.onReplay?.();
      return response;
    },
  }),
  route({
    method: 'GET',
    path: '/subscriptions',
    may: 'read',
    operationId: 'listSubscriptions',
    summary: 'List the subscriptions of handlers to events',
    response: z.object({ subscriptions: z.array(subscription) }).meta({ id: 'Subscriptions' }),
    headers: SHARED_HEADER,
    run: async (context) => ({
      subscriptions: await readShared(context, 'subscriptions', (options) =>
        context.state.reeve.subscriptions.list(options),
      ),
    }),
  }),
  route({
    method: 'DELETE',
    path: '/subscriptions/{event}/{name}',
    may: 'operate',
    operationId: 'removeSubscription',
    summary: 'Remove the subscription of a handler to an event',
    description: 'Its tasks stay. Fails with `subscription_offered` while a connected worker offers it.',
    response: z.object({ event: z.string(), handler: z.string(), removed: z.boolean() }),
    run: async ({ state, params: { event = '', name: handler = '' }, signal }) => {
      const removed = await state.reeve.subscriptions.remove(event, handler, { signal });
      expireSettings(state);
      return { event, handler, removed };
    },
  }),
];
