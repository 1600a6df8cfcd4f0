import { join } from 'node:path';
import { STORAGE_DEFAULTS } from '@reeve/storage';
import { ADMIN_DEFAULTS, type CoordinatorConfig } from './config.ts';
import { anything, integer, type KeyValues, key, oneOf, ownAddress, text, trueOrFalse } from './key-spec.ts';
import { withoutSecrets } from './properties.ts';

const PROVIDERS = {
  'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider': 'prometheus',
  'org.apache.zookeeper.metrics.impl.DefaultMetricsProvider': 'none',
  'org.apache.zookeeper.metrics.impl.NullMetricsProvider': 'none',
} as const;

type ProviderName = keyof typeof PROVIDERS;

/** As in ZooKeeper, lower settings are raised to this. */
const SNAPSHOTS_KEPT_MIN = 3;

/** The zoo.cfg keys for the admin server, metrics, auditing, purging and slow-disk warnings. */
export const operatorKeys = {
  'admin.enableServer': trueOrFalse,
  'admin.serverPort': integer('', 0, 65_535),
  'admin.serverAddress': ownAddress,
  'admin.commandURL': key(
    (path) => (/^\/[\w./-]*[\w.-]$/.test(path) ? path : undefined),
    'must be a path such as /commands',
  ),
  'admin.idleTimeout': integer('milliseconds', 1, 0x7fffffff),
  'admin.forceHttps': oneOf(['false'], 'must be false: the admin server does not support HTTPS'),
  'admin.portUnification': {
    ...anything('any value is accepted'),
    remark: (value: string) => (value === 'true' ? 'ignored: the admin server does not support HTTPS' : undefined),
  },
  'metricsProvider.className': oneOf(
    Object.keys(PROVIDERS) as ProviderName[],
    `must be one of ${Object.keys(PROVIDERS).join(', ')}`,
  ),
  'metricsProvider.httpPort': integer('', 0, 65_535),
  'metricsProvider.httpHost': ownAddress,
  'metricsProvider.exportJvmInfo': trueOrFalse,
  'audit.enable': trueOrFalse,
  'audit.file': text('must be the path of the audit log, or - for standard output'),
  'fsync.warningthresholdms': integer('milliseconds', 0),
  'autopurge.snapRetainCount': {
    ...integer('snapshots', 0),
    remark: (count: number) =>
      count < SNAPSHOTS_KEPT_MIN ? `raised to the minimum of ${SNAPSHOTS_KEPT_MIN} snapshots` : undefined,
  },
  'autopurge.purgeInterval': integer('hours (0 disables purging; any other value purges after each snapshot)', 0),
} as const;

type OperatorValues = KeyValues<typeof operatorKeys> & {
  readonly dataDir?: string;
  readonly dataLogDir?: string;
  readonly allowAnonymous?: 'yes' | 'no';
};

type OperatorConfig = Pick<
  CoordinatorConfig,
  'admin' | 'metrics' | 'auditFile' | 'syncWarnMs' | 'snapshotsKept' | 'initialConfiguration'
>;

const DEFAULTS = { adminPort: 8080, metricsPort: 7000 } as const;

/** Builds the operations settings. The defaults match ZooKeeper's, except for purging and the listen addresses. */
export function operatorConfig(values: OperatorValues, file: string): OperatorConfig {
  return {
    admin: adminConfig(values),
    metrics: metricsConfig(values),
    auditFile: auditFile(values),
    syncWarnMs: values['fsync.warningthresholdms'] ?? 1_000,
    snapshotsKept: snapshotsKept(values),
    initialConfiguration: withoutSecrets(file),
  };
}

function adminConfig(values: OperatorValues): OperatorConfig['admin'] {
  if (values['admin.enableServer'] === 'no') return undefined;
  return {
    host: toListenHost(values['admin.serverAddress'], values),
    port: values['admin.serverPort'] ?? DEFAULTS.adminPort,
    commandUrl: values['admin.commandURL'] ?? ADMIN_DEFAULTS.commandUrl,
    idleMs: values['admin.idleTimeout'] ?? ADMIN_DEFAULTS.idleMs,
  };
}

function metricsConfig(values: OperatorValues): OperatorConfig['metrics'] {
  const provider = values['metricsProvider.className'];
  if (provider === undefined || PROVIDERS[provider] === 'none') return undefined;
  return {
    host: toListenHost(values['metricsProvider.httpHost'], values),
    port: values['metricsProvider.httpPort'] ?? DEFAULTS.metricsPort,
    ofProcess: values['metricsProvider.exportJvmInfo'] === 'no' ? 'left_out' : 'exported',
  };
}

function toListenHost(address: string | undefined, { allowAnonymous }: OperatorValues): string {
  if (address === undefined) return allowAnonymous === 'yes' ? '*' : '127.0.0.1';
  return address === '0.0.0.0' ? '*' : address;
}

function auditFile(values: OperatorValues): string | undefined {
  if (values['audit.enable'] !== 'yes') return undefined;
  return values['audit.file'] ?? join(values.dataLogDir ?? values.dataDir ?? '', 'audit.log');
}

function snapshotsKept(values: OperatorValues): CoordinatorConfig['snapshotsKept'] {
  if (values['autopurge.purgeInterval'] === 0) return 'all';
  return Math.max(SNAPSHOTS_KEPT_MIN, values['autopurge.snapRetainCount'] ?? STORAGE_DEFAULTS.snapshotsKept);
}
