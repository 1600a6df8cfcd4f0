import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { ApiError } from '../api/api-error.ts';
import { excerpt } from '../api/excerpt.ts';
import { loadClients, loadPages, PAGE_HEADERS, type PageFile } from './pages.ts';

/** Asset names include a content hash, so their content never changes. */
const IMMUTABLE = 'public, max-age=31536000, immutable';
const NOT_BUILT = 'The console\'s web pages are not built. Run "npm run build". The API is available at /api/v1.\n';

/** Serves the web pages without authentication. They contain no data, and deep links must load before sign-in. */
export function addPages(app: FastifyInstance): void {
  const pages = loadPages();
  let clients: ReturnType<typeof loadClients> | undefined;
  const index = pages.get('index.html');
  app.get('/assets/:name', (request, reply) => {
    const file = pages.get((request.params as { readonly name: string }).name);
    if (file === undefined) throw notFound(request.url);
    return sendFile(request, reply.header('cache-control', IMMUTABLE), file);
  });
  app.get('/clients/:name', (request, reply) => {
    const { name } = request.params as { readonly name: string };
    clients ??= loadClients();
    const file = clients.get(name) ?? clients.get(`${name}.html`);
    if (file === undefined) throw notFound(request.url);
    return sendFile(request, reply.header('cache-control', 'no-cache'), file);
  });
  app.setNotFoundHandler((request, reply) => {
    const isPage =
      ['GET', 'HEAD'].includes(request.method) &&
      !request.url.startsWith('/api/') &&
      !request.url.startsWith('/assets/');
    if (!isPage) throw notFound(request.url);
    if (index === undefined) return reply.code(503).type('text/plain').send(NOT_BUILT);
    return sendFile(request, reply.header('cache-control', 'no-cache'), index);
  });
}

function notFound(url: string): ApiError {
  const advice = 'GET /api/v1/openapi.json lists all routes.';
  return new ApiError({ code: 'not_found', advice }, `No route for ${excerpt(url.split('?')[0] ?? '')}.`);
}

function sendFile(request: FastifyRequest, reply: FastifyReply, file: PageFile): FastifyReply {
  const { headers } = request;
  reply.headers(PAGE_HEADERS).header('etag', file.etag).header('vary', 'accept-encoding').type(file.contentType);
  if (headers['if-none-match'] === file.etag) return reply.code(304).send();
  const acceptsGzip = headers['accept-encoding']?.includes('gzip') === true;
  return acceptsGzip ? reply.header('content-encoding', 'gzip').send(file.compress()) : reply.send(file.body);
}
