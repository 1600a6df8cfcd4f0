import { usageError } from '@reeve/command/cli-error';
import { port } from '@reeve/command/input/numbers';
import type { Command } from 'commander';

export interface RawMetrics {
  readonly metricsPort?: number;
  readonly metricsHost?: string;
}

/** The address of the metrics and health endpoints. */
export interface MetricsAddress {
  readonly port: number;
  readonly host: string;
}

const DEFAULT_HOST = '127.0.0.1';

/** Adds `--metrics-port` and `--metrics-host`. */
export function withMetrics(command: Command): Command {
  return command
    .option(
      '--metrics-port <port>',
      'HTTP port for /metrics and /healthz; 0 picks a free one (default: disabled)',
      port,
    )
    .option(
      '--metrics-host <address>',
      `Address for --metrics-port; "*" for all interfaces (default: ${DEFAULT_HOST})`,
    );
}

/** Returns undefined if metrics are disabled. @throws CliError `usage` */
export function metricsAddress({ metricsPort, metricsHost }: RawMetrics): MetricsAddress | undefined {
  if (metricsPort !== undefined) return { port: metricsPort, host: metricsHost ?? DEFAULT_HOST };
  if (metricsHost === undefined) return undefined;
  throw usageError('--metrics-host requires --metrics-port', 'Add --metrics-port PORT.');
}
