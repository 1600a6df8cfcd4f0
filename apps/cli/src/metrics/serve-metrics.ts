import type { Registry } from '@prometheus-io/client';
import type { Logger } from '@reeve/base';
import { type Health, instructions, type Probe } from '@reeve/command/processes/parent';
import { metricsAddress, type RawMetrics } from './metrics-options.ts';

/** Idle timeout of connections. */
const IDLE_MS = 30_000;

export interface ProcessMetrics {
  readonly registry: Registry;
  /** Updates the gauges before each scrape. */
  refresh?(): void;
  health(): Health;
}

/** A running metrics server. */
export interface ServedMetrics<M> {
  readonly metrics: M;
  /** Undefined if only `reeve serve` reads them. */
  readonly port: number | undefined;
  readonly probe: Probe;
  stop(): Promise<void>;
}

/**
 * Serves `/metrics` and `/healthz` if the options enable them. `load` is only called then, and under `reeve serve`.
 *
 * @throws ListenError if it cannot listen, for example because the port is in use
 */
export async function serveMetrics<M extends ProcessMetrics>(
  raw: RawMetrics,
  load: () => Promise<M>,
  logger: Logger,
): Promise<ServedMetrics<M> | undefined> {
  const place = metricsAddress(raw);
  if (place === undefined && instructions === undefined) return undefined;
  const metrics = await load();
  const { registry } = metrics;
  const probe: Probe = {
    health: () => metrics.health(),
    metrics() {
      metrics.refresh?.();
      return registry.metrics();
    },
  };
  if (place === undefined) return { metrics, port: undefined, probe, stop: async () => {} };
  const { answerHealth, plain, serveHttp } = await import('@reeve/admin');
  const settings = { host: '--metrics-host', port: '--metrics-port' };
  const service = await serveHttp(
    { ...place, idleMs: IDLE_MS, settings },
    async (request) => {
      const { path } = request;
      if (path === '/metrics') return { status: 200, contentType: registry.contentType, body: await probe.metrics() };
      if (path !== '/healthz') return plain(404, 'Not found. Available paths: /metrics, /healthz\n');
      const health = metrics.health();
      return answerHealth(request, health.status === 'ok' ? undefined : health.reason);
    },
    logger,
  );
  return { metrics, port: service.port, probe, stop: () => service.stop() };
}
