import type { FastifyInstance } from 'fastify';
import type { Guard } from './guard.ts';

/** What pages elsewhere may send and read. Cookies are not among it. */
const ASKED_FIRST = {
  'access-control-allow-methods': 'GET, POST, PUT, PATCH, DELETE',
  'access-control-allow-headers': 'authorization, cache-control, content-type, idempotency-key',
  'access-control-max-age': 600,
};
const READABLE = 'location, retry-after, x-log-from, x-log-bytes, x-log-state';

/** Tells browsers which pages of other origins may use the API (CORS). */
export function addOtherOrigins(app: FastifyInstance, guard: Guard): void {
  app.addHook('onRequest', async (request, { raw }) => {
    const origin = guard.otherOrigin(request);
    if (origin === undefined || !request.url.startsWith('/api/')) return;
    // Streams write their own head: what is set here is a part of it.
    raw.setHeader('access-control-allow-origin', origin);
    raw.setHeader('access-control-expose-headers', READABLE);
    raw.setHeader('vary', 'origin');
  });
  app.options('/api/v1/*', async (request, reply) => {
    if (guard.otherOrigin(request) === undefined) guard.checkOrigin(request);
    return reply.code(204).headers(ASKED_FIRST).send();
  });
}
