import type { FastifyInstance, FastifyRequest } from 'fastify';
import type { Guard } from '../auth/guard.ts';

/** Preflight response headers. Credentials are deliberately not allowed. */
const PREFLIGHT_HEADERS = {
  'access-control-allow-methods': 'GET, POST, PUT, PATCH, DELETE',
  'access-control-allow-headers': 'authorization, cache-control, content-type, idempotency-key, last-event-id',
  'access-control-max-age': 600,
};
const EXPOSED_HEADERS = 'location, retry-after, x-log-attempt, x-log-from, x-log-bytes, x-log-state';

/** Whether a request is for a route that takes only a task token, which a browser never sends by itself. */
export function isBrowserRequest({ url }: Pick<FastifyRequest, 'url'>): boolean {
  return url.startsWith('/api/v1/browser/');
}

/** Adds CORS headers for the allowed origins, and for any origin on the routes of task tokens. */
export function addCors(app: FastifyInstance, guard: Guard): void {
  app.addHook('onRequest', async (request, { raw }) => {
    const origin = isBrowserRequest(request) ? '*' : guard.otherOrigin(request);
    if (origin === undefined || !request.url.startsWith('/api/')) return;
    // Set them on the raw response, because event streams write their own headers.
    raw.setHeader('access-control-allow-origin', origin);
    raw.setHeader('access-control-expose-headers', EXPOSED_HEADERS);
    raw.setHeader('vary', 'origin');
  });
  app.options('/api/v1/*', async (request, reply) => {
    if (!isBrowserRequest(request) && guard.otherOrigin(request) === undefined) guard.checkOrigin(request);
    // A page may add headers for a proxy. The wildcard does not cover `authorization`.
    const more = isBrowserRequest(request) && { 'access-control-allow-headers': 'authorization, *' };
    return reply
      .code(204)
      .headers({ ...PREFLIGHT_HEADERS, ...more })
      .send();
  });
}
