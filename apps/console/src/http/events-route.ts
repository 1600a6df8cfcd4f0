import { taskIdOf } from '@reeve/sdk';
import type { FastifyInstance } from 'fastify';
import * as z from 'zod';
import { wordsParameter } from '../api/schemas/request-fields.ts';
import { validate } from '../api/schemas/validate.ts';
import { hasRight, requireAllQueues } from '../auth/caller.ts';
import { TOPICS } from './event-broadcaster.ts';
import { Quota } from './quota.ts';
import type { ServerOptions } from './server-options.ts';
import { closeOnRevocation } from './streaming.ts';

/** Everyone who signed in with the same kind of link shares this limit. */
const STREAMS_PER_KEY = 20;
const STREAMS_MAX = 100;
const TASKS_MAX = 100;

const query = z.strictObject({
  about: wordsParameter(TOPICS, `must be a comma-separated list of: ${TOPICS.join(', ')}`).default(['overview']),
  task: z.union([z.string(), z.array(z.string()).max(TASKS_MAX)]).default([]),
});

/** Serves `GET /events` as server-sent events, which need no client library and pass through proxies. */
export function addEvents(app: FastifyInstance, { guard, live }: ServerOptions): void {
  const streams = new Quota('concurrent event streams', { total: STREAMS_MAX, each: STREAMS_PER_KEY });
  app.get('/api/v1/events', async (request, reply) => {
    const caller = await guard.admit(request, 'read', Date.now());
    requireAllQueues(caller);
    const { about: topics, task } = validate(query, request.query);
    const taskIds = new Set([task].flat().map(taskIdOf));
    const release = streams.take(caller.id);
    reply.hijack();
    closeOnRevocation(reply, () => guard.admit(request, 'read', Date.now()));
    const seesPayloads = hasRight(caller, 'payloads');
    live.add({ response: reply.raw, taskIds, about: new Set(topics), seesPayloads }, release);
  });
}
