import { taskIdOf } from '@reeve/sdk';
import type { FastifyInstance } from 'fastify';
import * as z from 'zod';
import { validate } from '../api/schemas/validate.ts';
import { hasRight, requireAllQueues } from '../auth/caller.ts';
import { closeOnRevocation } from './close-on-revocation.ts';
import { acquireAll, ConcurrencyLimiter, KeyedLimiter } from './concurrency-limiter.ts';
import { TOPICS, type Topic } from './event-broadcaster.ts';
import type { ServerOptions } from './server-options.ts';

/** Everyone who signed in with the same kind of link shares this limit. */
const STREAMS_PER_KEY = 20;
const STREAMS_MAX = 100;
const TASKS_MAX = 100;

const about = z.string().transform((text, context) => {
  const topics = text.split(',') as Topic[];
  if (topics.every((topic) => TOPICS.includes(topic))) return new Set(topics);
  const message = `must be a comma-separated list of: ${TOPICS.join(', ')}`;
  context.issues.push({ code: 'custom', message, input: text });
  return z.NEVER;
});

const query = z.strictObject({
  about: about.default(new Set(['overview'])),
  task: z.union([z.string(), z.array(z.string()).max(TASKS_MAX)]).default([]),
});

/** Serves `GET /events` as server-sent events, which need no client library and pass through proxies. */
export function addEvents(app: FastifyInstance, { guard, live }: ServerOptions): void {
  const perKey = new KeyedLimiter('event streams for one API key', STREAMS_PER_KEY);
  const all = new ConcurrencyLimiter('event streams', STREAMS_MAX);
  app.get('/api/v1/events', async (request, reply) => {
    const caller = await guard.admit(request, 'read', Date.now());
    requireAllQueues(caller);
    const { about: topics, task } = validate(query, request.query, Object.keys(query.shape));
    const taskIds = new Set([task].flat().map(taskIdOf));
    const release = acquireAll([perKey.of(caller.id), all]);
    reply.hijack();
    closeOnRevocation(reply, () => guard.admit(request, 'read', Date.now()));
    const seesPayloads = hasRight(caller, 'payloads');
    live.add({ response: reply.raw, taskIds, about: topics, seesPayloads }, release);
  });
}
