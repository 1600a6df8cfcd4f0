import { findHealthProblem, type HttpService, loadMetrics, serveAdmin, serveMetrics } from '@reeve/admin';
import { ListenError } from '@reeve/base/http';
import type { Coordinator, CoordinatorConfig } from '@reeve/server';
import type { Logger } from 'pino';

/** The coordinator's admin and metrics servers. */
export interface OperatorServices {
  readonly adminPort: number | undefined;
  readonly metricsPort: number | undefined;
  /** The reason why the coordinator does not serve clients, if it does not. */
  findProblem(): string | undefined;
  /** In the Prometheus text format. */
  readMetrics(): Promise<string>;
  stop(): Promise<void>;
}

/**
 * Starts the admin and metrics servers that are configured. As in ZooKeeper, a failure of the admin server is only
 * logged, but a failure of the metrics server is fatal.
 *
 * @throws ListenError if the metrics server cannot listen
 */
export async function serveOperators(
  config: CoordinatorConfig,
  coordinator: Coordinator,
  logger: Logger,
): Promise<OperatorServices> {
  const report = () => coordinator.report();
  const metrics = config.metrics === undefined ? undefined : await serveMetrics(config.metrics, report, logger);
  const adminOptions = config.admin && { ...config.admin, allowAnonymous: config.allowAnonymous };
  const admin = adminOptions && (await warnIfUnavailable(serveAdmin(adminOptions, report, logger), logger));
  let loading: ReturnType<typeof loadMetrics> | undefined;
  return {
    findProblem: () => findHealthProblem(report()),
    async readMetrics() {
      loading ??= loadMetrics(report, 'exported');
      return (await loading).text();
    },
    adminPort: admin?.port,
    metricsPort: metrics?.port,
    async stop() {
      await Promise.all([admin?.stop(), metrics?.stop()]);
    },
  };
}

async function warnIfUnavailable(serving: Promise<HttpService>, logger: Logger): Promise<HttpService | undefined> {
  try {
    return await serving;
  } catch (error) {
    if (!(error instanceof ListenError)) throw error;
    logger.warn(
      { event: 'admin_server_unavailable', ...error.facts },
      `running without the admin server: ${error.message}`,
    );
    return undefined;
  }
}
