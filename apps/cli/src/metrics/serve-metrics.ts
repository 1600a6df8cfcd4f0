import type { Logger } from '@reeve/base';
import type { Registry } from 'prom-client';
import { metricsAddress, type RawMetrics } from './metrics-options.ts';

/** Idle timeout of connections. */
const IDLE_MS = 30_000;

/** The result of `/healthz`. */
export type Health = { readonly status: 'ok' } | { readonly status: 'unavailable'; readonly reason: string };

export interface ProcessMetrics {
  readonly registry: Registry;
  /** Updates the gauges before each scrape. */
  refresh?(): void;
  health(): Health;
}

/** A running metrics server. */
export interface ServedMetrics<M> {
  readonly metrics: M;
  readonly port: number;
  stop(): Promise<void>;
}

/**
 * Serves `/metrics` and `/healthz` if the options enable them. `load` is only called in that case.
 *
 * @throws HttpError if it cannot listen, for example because the port is in use
 */
export async function serveMetrics<M extends ProcessMetrics>(
  raw: RawMetrics,
  load: () => Promise<M>,
  logger: Logger,
): Promise<ServedMetrics<M> | undefined> {
  const place = metricsAddress(raw);
  if (place === undefined) return undefined;
  const { plain, serveHttp } = await import('@reeve/admin');
  const metrics = await load();
  const { registry } = metrics;
  const settings = { host: '--metrics-host', port: '--metrics-port' };
  const service = await serveHttp(
    { ...place, idleMs: IDLE_MS, settings },
    async ({ path }) => {
      if (path === '/metrics') {
        metrics.refresh?.();
        return { status: 200, contentType: registry.contentType, body: await registry.metrics() };
      }
      if (path !== '/healthz') return plain(404, 'Not found. Available paths: /metrics, /healthz\n');
      const health = metrics.health();
      return health.status === 'ok' ? plain(200, 'ok\n') : plain(503, `${health.reason}\n`);
    },
    logger,
  );
  return { metrics, port: service.port, stop: () => service.stop() };
}
