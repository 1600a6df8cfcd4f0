import type { FastifyInstance } from 'fastify';
import * as z from 'zod';
import { validate } from '../api/schemas/validate.ts';
import { type Caller, requireAllQueues } from '../auth/caller.ts';
import { listRights } from '../auth/rights.ts';
import type { ServerOptions } from './server-options.ts';

const body = z.strictObject({ key: z.string().min(1).max(200) });

/** Exchanges a key for an HttpOnly session cookie, so that page scripts need not keep the key. */
export function addSession(app: FastifyInstance, { guard }: ServerOptions): void {
  app.post('/api/v1/session', async (request, reply) => {
    const { key } = validate(body, request.body, ['key']);
    const { caller, cookie } = await guard.enter(request, key, Date.now());
    requireAllQueues(caller);
    return reply.header('set-cookie', cookie).send(toSession(caller));
  });
  app.get('/api/v1/session', async (request) => toSession(await guard.admit(request, 'read', Date.now())));
  app.get('/api/v1/session/methods', () => ({ links: true }));
  app.delete('/api/v1/session', async (request, reply) => {
    await guard.admit(request, 'read', Date.now());
    return reply.header('set-cookie', guard.noCookie).code(204).send();
  });
}

function toSession({ name, kind, rights, queues, expiresAt }: Caller): object {
  return { name, kind, may: listRights(rights), rights, queues, expiresAt };
}
