import type { Logger } from '@reeve/base';
import type { CoordinatorReport, MetricsConfig } from '@reeve/server';
import { answerHealth, findHealthProblem, HEALTH_PATH } from './health.ts';
import { type HttpService, plain, serveHttp } from './http-service.ts';
import type { Metrics } from './metrics.ts';

const PATH = '/metrics';
const IDLE_MS = 30_000;

/**
 * Serves Prometheus metrics at `/metrics`, and the health check.
 *
 * @param report returns the coordinator's current state
 * @throws ListenError if the server cannot listen
 */
export async function serveMetrics(
  config: MetricsConfig,
  report: () => CoordinatorReport,
  logger: Logger,
): Promise<HttpService> {
  const { host, port, ofProcess } = config;
  const metrics = await loadMetrics(report, ofProcess);
  const settings = { host: 'metricsProvider.httpHost, --host', port: 'metricsProvider.httpPort, --metrics-port' };
  return serveHttp(
    { host, port, idleMs: IDLE_MS, settings },
    async (request) => {
      if (request.path === HEALTH_PATH) return answerHealth(request, findHealthProblem(report()));
      if (request.path !== PATH) return plain(404, `Not found. Available paths: ${PATH}, ${HEALTH_PATH}\n`);
      return { status: 200, contentType: metrics.contentType, body: await metrics.text() };
    },
    logger,
  );
}

/** Loads the metrics library, which a coordinator that is never scraped does not need. */
export async function loadMetrics(
  report: () => CoordinatorReport,
  ofProcess: MetricsConfig['ofProcess'],
): Promise<Metrics> {
  return new (await import('./metrics.ts')).Metrics(report, ofProcess);
}
