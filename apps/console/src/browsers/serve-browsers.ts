import type { ServerResponse } from 'node:http';
import { withTimeout } from '@reeve/base/async';
import { onAbort } from '@reeve/base/signals';
import { setTimeout } from '@reeve/base/timers';
import { ReeveError, type ReeveErrorCode } from '@reeve/sdk';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { ApiError } from '../api/api-error.ts';
import { toRouteUrl } from '../api/route.ts';
import { validate } from '../api/schemas/validate.ts';
import type { Actor } from '../audit/audit.ts';
import { recallCaller, rememberCaller } from '../audit/audit.ts';
import { type Guard, readBearer } from '../auth/guard.ts';
import type { ConsoleState } from '../console-state.ts';
import type { RequestDrain } from '../http/request-drain.ts';
import { hasJsonLines } from '../http/request-timeout.ts';
import { closeOnRevocation } from '../http/streaming.ts';
import type { BrowserBudget } from './browser-budget.ts';
import {
  BROWSER_BODY_BYTES_MAX,
  BROWSER_ROUTES,
  type BrowserContext,
  type BrowserRoute,
  formatIssuer,
} from './browser-routes.ts';
import type { TokenHolder } from './token-verifier.ts';

/** Every stream may have this much unsent, so that slow readers of backlogs do not hold up live chunks. */
const FREE_BYTES = 8 * 1024;
/** A stream counts as a request until its backlog is read, or for this long. */
const OPENING_MS_MAX = 2_000;
/** A reader has this long for each write, and a millisecond for every 16 bytes. */
const WRITE_MS = 30_000;
const WRITE_BYTES_PER_MS = 16;

/** The SDK's messages name waits, signals and hosts that a token does not reveal. */
const MESSAGES: Partial<Record<ReeveErrorCode, string>> = {
  task_unknown: 'The task was deleted or archived.',
  stream_expired: 'The task was deleted or archived, and its streams are gone.',
  task_finished: 'The task has already finished.',
  wait_closed: 'The wait is not open.',
  signals_full: 'The task has too many signals that it has not consumed.',
  invalid_argument: 'The task, or that wait, does not accept this signal.',
};

interface BrowserOptions {
  readonly state: ConsoleState;
  readonly guard: Pick<Guard, 'findAddress'>;
  readonly budget: BrowserBudget;
  readonly drain: RequestDrain;
}

/** Adds the routes that take a task token, and nothing else. */
export function addBrowserRoutes(app: FastifyInstance, options: BrowserOptions): void {
  const holders = new WeakMap<FastifyRequest, TokenHolder>();
  const admit = async (request: FastifyRequest, reply: FastifyReply) => {
    try {
      const holder = await options.state.taskTokens.verify(readBearer(request.headers) ?? '');
      rememberCaller(request, { name: formatIssuer(holder), address: options.guard.findAddress(request) });
      options.budget.countRequest(holder.claims.taskId, Date.now());
      holders.set(request, holder);
    } catch (error) {
      // A rejected client must not keep one of the connections.
      reply.header('connection', 'close');
      hideDetails(error);
    }
  };
  for (const route of BROWSER_ROUTES) {
    app.route({
      method: route.method,
      url: toRouteUrl(route),
      bodyLimit: BROWSER_BODY_BYTES_MAX,
      exposeHeadRoute: false,
      onRequest: admit,
      handler: (request, reply) =>
        serve(route, { request, reply, holder: holders.get(request) as TokenHolder }, options).catch(hideDetails),
    });
  }
}

interface Admitted {
  readonly request: FastifyRequest;
  readonly reply: FastifyReply;
  readonly holder: TokenHolder;
}

async function serve(
  route: BrowserRoute,
  { request, reply, holder }: Admitted,
  { state, budget, drain }: BrowserOptions,
): Promise<unknown> {
  if (hasJsonLines(request))
    throw new ApiError({ code: 'unsupported_media_type' }, 'This route accepts only application/json.');
  const { taskId } = holder.claims;
  const isStream = route.contentType === 'text/event-stream';
  const query = validate(route.query, request.query);
  const body = route.body && validate(route.body, request.body ?? {});
  const gone = new AbortController();
  if (reply.raw.closed) return undefined;
  reply.raw.once('close', () => gone.abort());
  if (isStream) {
    onAbort(gone.signal, budget.streams.take(taskId));
    closeOnRevocation(reply, holder.recheck);
  }
  const signal = isStream ? AbortSignal.any([gone.signal, drain.stopSignal(reply.raw)]) : gone.signal;
  const caller = recallCaller(request) as Actor;
  const context = { ...holder, state, caller, params: request.params, headers: request.headers, query, body, signal };
  const endRequest = budget.requests.take(taskId);
  try {
    const response = await route.run(context as BrowserContext<never, never>);
    if (!(response instanceof Response) || response.status !== 200) return response;
    reply.hijack().raw.writeHead(200, { ...Object.fromEntries(response.headers), 'x-content-type-options': 'nosniff' });
    const opened = new Promise<void>((onBacklog) => {
      void sendEvents(reply.raw, response, { take: (bytes) => budget.unsentBytes.take(taskId, bytes), onBacklog });
    });
    await withTimeout(opened, OPENING_MS_MAX);
    return undefined;
  } finally {
    endRequest();
  }
}

interface SendOptions {
  /** Accounts for unsent bytes. @throws ApiError */
  readonly take: (bytes: number) => () => void;
  readonly onBacklog: () => void;
}

/** Writes events at the pace of their reader. Beyond the budget it ends the response, and the reader resumes later. */
async function sendEvents(raw: ServerResponse, { body }: Response, { take, onBacklog }: SendOptions): Promise<void> {
  let writes = 0;
  try {
    for await (const bytes of body as AsyncIterable<Uint8Array>) {
      // The first write is the preamble.
      if (++writes === 2) onBacklog();
      const release = bytes.length > FREE_BYTES ? take(bytes.length) : undefined;
      await write(raw, bytes);
      release?.();
    }
  } catch {
    // The reader reconnects after any end.
  }
  onBacklog();
  raw.end();
}

function write(raw: ServerResponse, bytes: Uint8Array): Promise<void> {
  return new Promise((resolve) => {
    if (raw.destroyed) return resolve();
    const timer = setTimeout(() => raw.destroy(), WRITE_MS + bytes.length / WRITE_BYTES_PER_MS);
    const done = () => {
      clearTimeout(timer);
      raw.off('close', done);
      resolve();
    };
    raw.once('close', done).write(bytes, done);
  });
}

function hideDetails(error: unknown): never {
  if (!(error instanceof ReeveError)) throw error;
  const { code, status, retryAfterMs } = error.facts;
  const facts = { code, ...(status && { status }), ...(retryAfterMs !== undefined && { retryAfterMs }) };
  throw new ReeveError(facts, MESSAGES[code] ?? 'The request cannot be served at the moment.');
}
