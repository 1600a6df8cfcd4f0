import { setMaxListeners } from 'node:events';
import { invariant, type Logger, messageOf } from '@reeve/base';
import { PAUSABLE_BYTES_MAX } from '@reeve/tasks';
import fastify, { type FastifyError, type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify';
import { ApiError, findOutageTexts, findRetryAfter, invalidArgument, toProblemDetails } from '../api/api-error.ts';
import { excerpt } from '../api/excerpt.ts';
import { parseFreshness } from '../api/freshness.ts';
import { replayChange } from '../api/idempotency/replay-change.ts';
import { openApi } from '../api/openapi.ts';
import { parseJsonBody } from '../api/request-text.ts';
import { type ApiRoute, ExistingResponse, type RequestContext, TextResponse, toRouteUrl } from '../api/route.ts';
import { isPublicRoute, ROUTES } from '../api/routes/index.ts';
import { withTags } from '../api/schemas/task-filter.ts';
import { pickSubmitSchema, submitRequest } from '../api/schemas/task-request.ts';
import { validate } from '../api/schemas/validate.ts';
import { auditProblem, auditRequest } from '../audit/audit-request.ts';
import { type Caller, requireAllQueues } from '../auth/caller.ts';
import { BROWSER_LIMITS } from '../browsers/browser-budget.ts';
import { addBrowserRoutes } from '../browsers/serve-browsers.ts';
import { isConnected } from '../console-state.ts';
import { withAllowedMethods } from './allowed-methods.ts';
import { addCors, isBrowserRequest } from './cors.ts';
import { addEvents } from './events-route.ts';
import { trustGateway } from './gateway.ts';
import { addMetrics } from './metrics-route.ts';
import { addOidc } from './oidc-routes.ts';
import { addPages } from './page-routes.ts';
import { RequestDrain } from './request-drain.ts';
import type { RouteQuotas } from './request-limits.ts';
import { RequestSlot, STREAMS_AT_ONCE } from './request-limits.ts';
import { hasJsonLines, limitRequestTime } from './request-timeout.ts';
import type { ServerOptions } from './server-options.ts';
import { addSession } from './session-routes.ts';
import { closeOnRevocation, receiveLines, sendLines, sendText } from './streaming.ts';

const BODY_BYTES_MAX = 1024 * 1024;
const HEAD_MS_MAX = 5_000;
/** A proxy lists all groups of a user in a header. */
const PROXIED_HEAD_BYTES_MAX = 64 * 1024;
/** Interval at which Node.js checks the header timeout. */
const CHECK_MS = 1_000;
/** How long a graceful shutdown waits for the requests in flight. */
const DRAIN_MS_MAX = 8_000;
const IDLE_MS_MAX = 75_000;
/** Open streams cannot use up the connections of other clients. */
const CONNECTIONS_MAX = 1_000 + STREAMS_AT_ONCE + BROWSER_LIMITS.streams.total;

/** Shared, because creating the default reason captures a stack at the end of every request. */
const RESPONSE_CLOSED = new DOMException('This operation was aborted', 'AbortError');

/** Creates the HTTP server. The caller starts it listening. */
export function createServer(options: ServerOptions): FastifyInstance {
  const app = fastify({
    bodyLimit: BODY_BYTES_MAX,
    // Handler names are the longest path parameters.
    routerOptions: { maxParamLength: PAUSABLE_BYTES_MAX },
    frameworkErrors: (error, _request, reply) => void sendProblem(reply, toRoutingError(error), options.logger),
    // This timeout would cut off long streams of JSON lines. `limitRequestTime` replaces it.
    requestTimeout: 0,
    keepAliveTimeout: IDLE_MS_MAX,
    http: {
      headersTimeout: HEAD_MS_MAX,
      connectionsCheckingInterval: CHECK_MS,
      ...(options.proxyLogin && { maxHeaderSize: PROXIED_HEAD_BYTES_MAX }),
    },
    forceCloseConnections: true,
    logger: false,
    // Routes validate with zod. The default compilers are slow to load, and the bundle leaves them out.
    schemaController: { compilersFactory: { buildValidator: rejectSchema, buildSerializer: rejectSchema } },
  });
  app.server.maxConnections = CONNECTIONS_MAX;
  addBodyParsers(app);
  app.setErrorHandler((error, request, reply) => {
    auditProblem(options, request, error);
    return sendProblem(reply, error, options.logger);
  });
  const drain = new RequestDrain();
  // Fastify answers new requests with 503 meanwhile, and closes all connections afterwards.
  app.addHook('preClose', () => drain.drain(DRAIN_MS_MAX));
  if (options.gateway !== undefined) trustGateway(app, options.gateway);
  addCors(app, options.guard);
  app.addHook('onRequest', async (request, reply) => {
    drain.track(reply.raw);
    limitRequestTime(request.raw);
    reply.header('cache-control', 'no-store').header('x-content-type-options', 'nosniff');
    if (request.routeOptions.url !== '/healthz' && !isBrowserRequest(request)) options.guard.checkHost(request);
  });
  withAllowedMethods(app, () => addRoutes(app, options, drain));
  return app;
}

function addRoutes(app: FastifyInstance, options: ServerOptions, drain: RequestDrain): void {
  const { state, limits, serves } = options;
  for (const route of serves === 'all' ? ROUTES : ROUTES.filter(isPublicRoute)) {
    const working = route.isTransfer === true ? limits.transferring : limits.working;
    const waiting = route.contentType === 'text/event-stream' ? limits.streaming : limits.waiting;
    addRoute(app, route, { ...options, working, waiting, drain });
  }
  addBrowserRoutes(app, { state, guard: options.guard, budget: limits.browsers, drain });
  app.get<{ Querystring: { check?: string } }>('/healthz', async ({ query }, reply) => {
    const isUp = query.check === 'live' || (await isConnected(state));
    return reply
      .code(isUp ? 200 : 503)
      .type('text/plain')
      .send(isUp ? 'ok\n' : 'away\n');
  });
  if (serves === 'all') addOperatorRoutes(app, options);
  else
    app.setNotFoundHandler(() => {
      const advice = 'The pages and administration are on the main port of the console.';
      throw new ApiError({ code: 'not_found', advice }, 'This port serves only the API for applications.');
    });
}

function addOperatorRoutes(app: FastifyInstance, options: ServerOptions): void {
  // Generating the document takes longer than any other request.
  let apiDocument: object | undefined;
  app.get(
    '/api/v1/openapi.json',
    { onRequest: async (request) => void (await options.guard.admit(request, 'read', Date.now())) },
    () => {
      apiDocument ??= openApi();
      return apiDocument;
    },
  );
  addMetrics(app, options);
  addSession(app, options);
  addOidc(app, options);
  addEvents(app, options);
  addPages(app);
}

/** Replaces Fastify's routing errors, which quote the whole URL. */
function toRoutingError({ code }: FastifyError): ApiError {
  const isLong = code === 'FST_ERR_MAX_PARAM_LENGTH';
  const message = isLong
    ? `A path segment is longer than ${PAUSABLE_BYTES_MAX} characters.`
    : 'Invalid URL. Percent-encode special characters as UTF-8.';
  return invalidArgument(message);
}

/** Accepts only JSON and JSON lines. A browser cannot send either across origins without a preflight, which prevents CSRF. */
function addBodyParsers(app: FastifyInstance): void {
  app.removeAllContentTypeParsers();
  app.addHook('preParsing', async ({ headers: { 'content-encoding': encoding = 'identity' } }) => {
    if (encoding.toLowerCase() === 'identity') return;
    const message = `Content-Encoding "${excerpt(encoding)}" is not supported.`;
    throw new ApiError({ code: 'unsupported_media_type', advice: 'Send the body uncompressed.' }, message);
  });
  app.addContentTypeParser(
    'application/json',
    { parseAs: 'buffer' },
    async (request: FastifyRequest, bytes: Buffer) => {
      const { parseBody: parse = parseJsonBody } = request.routeOptions.config as Pick<ApiRoute, 'parseBody'>;
      return parse(bytes);
    },
  );
  app.addContentTypeParser('application/x-ndjson', (_request, payload, done) => done(null, payload));
}

interface RouteOptions extends ServerOptions, RouteQuotas {
  readonly drain: RequestDrain;
}

interface Admitted {
  readonly caller: Caller;
  readonly slot: RequestSlot;
}

function addRoute(
  app: FastifyInstance,
  route: ApiRoute,
  { state, guard, working, waiting, drain, logger }: RouteOptions,
): void {
  const admitted = new WeakMap<FastifyRequest, Admitted>();
  const admit = (request: FastifyRequest) => guard.admit(request, route.may, Date.now());
  app.route({
    method: route.method,
    url: toRouteUrl(route),
    bodyLimit: route.bodyBytesMax ?? BODY_BYTES_MAX,
    config: { parseBody: route.parseBody },
    onRequest: async (request, reply) => {
      const caller = await admit(request);
      if (route.enforcesQueues !== true) requireAllQueues(caller);
      const slot = new RequestSlot({ working, waiting }, caller.id);
      admitted.set(request, { caller, slot });
      closeOnRevocation(reply, () => admit(request));
      // The client may have disconnected during authentication.
      if (reply.raw.closed) slot.end();
      else reply.raw.once('close', () => slot.end());
    },
    handler: async (request, reply) => {
      const isLines = hasJsonLines(request);
      const { caller, slot } = admitted.get(request) as Admitted;
      const whileWaiting: RequestContext['whileWaiting'] = (wait) =>
        slot.whileWaiting(() => wait(drain.stopSignal(reply.raw)));
      const context = {
        ...buildContext({ request, reply }),
        state,
        caller,
        operationId: route.operationId,
        call: `${route.method} ${route.path}`,
        whileWaiting,
        authenticate: () => admit(request),
      };
      if (isLines && route.lines === undefined)
        throw new ApiError({ code: 'unsupported_media_type' }, 'This route accepts only application/json.');
      if (isLines && route.lines !== undefined) {
        const lines = { ...context, query: {}, body: undefined };
        return sendLines(reply, route.lines(await receiveLines(request), lines), logger);
      }
      const query = validate(route.query, withTags(request.query));
      const whole = { ...context, query, body: parseBody(route, request.body) } as RequestContext<never, never>;
      const response = await replayChange(route, whole, () => auditRequest(route, whole));
      if (route.contentType === 'text/event-stream') return reply.send(response);
      if (response instanceof TextResponse) return sendText(reply, response);
      if (typeof response === 'object' && response !== null && Symbol.asyncIterator in response)
        return sendLines(reply, response as AsyncIterable<object>, logger);
      const { status = 200, statusIfFound = status } = route;
      if (response instanceof ExistingResponse) return reply.code(statusIfFound).send(response.response);
      if (status === 201 && typeof response === 'object' && response !== null && 'taskId' in response)
        reply.header('location', `/api/v1/tasks/${response.taskId}`);
      return reply.code(status).send(response);
    },
  });
}

function buildContext({ request, reply }: { readonly request: FastifyRequest; readonly reply: FastifyReply }) {
  const gone = new AbortController();
  // A bulk change adds a listener for each task in flight.
  setMaxListeners(0, gone.signal);
  reply.raw.once('close', () => gone.abort(RESPONSE_CLOSED));
  const idempotencyKey = request.headers['idempotency-key'];
  return {
    params: request.params as Readonly<Record<string, string>>,
    idempotencyKey: typeof idempotencyKey === 'string' ? idempotencyKey : undefined,
    freshness: request.method === 'GET' ? parseFreshness(request.headers['cache-control']) : 'now',
    signal: gone.signal,
    headers: request.headers,
  };
}

function parseBody({ body }: ApiRoute, given: unknown = {}): unknown {
  if (body === undefined) return undefined;
  // Validate against one alternative of the union, so that the error names a field.
  return validate<unknown>(body === submitRequest ? pickSubmitSchema(given) : body, given);
}

function sendProblem(reply: FastifyReply, error: unknown, logger: Logger): FastifyReply {
  const problem = toProblemDetails(error);
  if (problem.status === 500) {
    logger.error(
      { event: 'console_request_failed', url: reply.request.url.split('?')[0], reason: messageOf(error) },
      'request failed with status 500',
    );
  }
  if (findOutageTexts(error) !== undefined) logger.debug({ reason: messageOf(error) }, 'request failed in an outage');
  const retryAfter = findRetryAfter(error);
  if (retryAfter !== undefined) reply.header('retry-after', retryAfter);
  if (problem.status === 401) reply.header('www-authenticate', 'Bearer realm="reeve"');
  return reply.code(problem.status).type('application/problem+json').send(JSON.stringify(problem));
}

function rejectSchema(): never {
  invariant(false, 'no route has a JSON Schema');
}
