import { Counter, collectDefaultMetrics, Gauge, Histogram, type Registry } from '@prometheus-io/client';
import type { FastifyInstance } from 'fastify';
import { requireAllQueues } from '../auth/caller.ts';
import type { ConsoleState } from '../console-state.ts';
import type { ServerOptions } from './server-options.ts';

const BUCKETS_SECONDS = [0.005, 0.05, 0.25, 1, 5, 30];

/** Serves `/metrics` to callers with the "read" right. */
export function addMetrics(app: FastifyInstance, { guard, registry, readMetrics }: ServerOptions): void {
  countRequests(app, registry);
  app.get('/metrics', async (request, reply) => {
    requireAllQueues(await guard.admit(request, 'read', Date.now()));
    return reply.type(registry.contentType).send(await readMetrics());
  });
}

/** Registers the metrics of the process and of the overview. Returns a function that renders the registry. */
export function createMetricsReader(registry: Registry, state: ConsoleState): () => Promise<string> {
  collectDefaultMetrics({ register: registry });
  const refresh = overviewGauges(registry, state);
  return async () => {
    await refresh();
    return registry.metrics();
  };
}

/** Labels requests by route template rather than by URL, to bound the number of series. */
function countRequests(app: FastifyInstance, registry: Registry): void {
  const registers = [registry];
  const requests = new Counter({
    name: 'reeve_console_requests_total',
    help: 'HTTP requests answered, by route template and status code',
    labelNames: ['route', 'status'],
    registers,
  });
  const seconds = new Histogram({
    name: 'reeve_console_request_seconds',
    help: 'HTTP response time in seconds, by route template',
    labelNames: ['route'],
    buckets: BUCKETS_SECONDS,
    registers,
  });
  app.addHook('onResponse', async ({ method, routeOptions: { url } }, { statusCode, elapsedTime }) => {
    const route = url === undefined ? 'other' : `${method} ${url}`;
    requests.inc({ route, status: statusCode });
    seconds.observe({ route }, elapsedTime / 1_000);
  });
}

/** Gauges from the overview. They have no series while the overview is unavailable. */
function overviewGauges(registry: Registry, state: ConsoleState): () => Promise<void> {
  const registers = [registry];
  const tasks = new Gauge({
    name: 'reeve_console_tasks',
    help: 'Tasks in the index of the console, by state, including finished tasks',
    labelNames: ['state'],
    registers,
  });
  const problems = new Gauge({
    name: 'reeve_console_problems',
    help: 'Current problems on the overview page, by code and severity (error or warning)',
    labelNames: ['code', 'severity'],
    registers,
  });
  return async () => {
    const overview = await state.overview.get().catch(() => undefined);
    tasks.reset();
    problems.reset();
    for (const [name, count] of Object.entries(overview?.value.tasks ?? {})) tasks.set({ state: name }, count);
    for (const { code, severity } of overview?.value.problems ?? []) problems.inc({ code, severity });
  };
}
