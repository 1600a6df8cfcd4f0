import { replicaDefaults } from '@reeve/replica';
import { STORAGE_DEFAULTS } from '@reeve/storage';
import { FRAME_BYTES_MAX } from '@reeve/wire';
import type { ConnectThrottleSettings } from '../connect-throttle.ts';
import type { EnsembleConfig } from '../peers/ensemble-config.ts';
import { type IdentityConfig, identityDefaults, type TlsConfig } from '../security/security-config.ts';

/** Settings of the HTTP admin server. */
export interface AdminConfig {
  /** The listen address, or `*` for all interfaces. */
  readonly host: string;
  readonly port: number;
  /** The base path of the commands. */
  readonly commandUrl: string;
  /** The idle timeout of a connection, in milliseconds. */
  readonly idleMs: number;
}

/** ZooKeeper's defaults for the admin server. */
export const ADMIN_DEFAULTS = { commandUrl: '/commands', idleMs: 30_000 } as const;

/** Settings of the Prometheus metrics server. */
export interface MetricsConfig {
  /** The listen address, or `*` for all interfaces. */
  readonly host: string;
  readonly port: number;
  /** Whether to include process metrics, such as memory, garbage collection and event loop lag. */
  readonly ofProcess: 'exported' | 'left_out';
}

/** The complete, resolved configuration of a coordinator. */
export interface CoordinatorConfig {
  /** The directory for snapshots (`dataDir`). */
  readonly dataDirectory: string;
  /** The directory for the transaction log (`dataLogDir`). */
  readonly logDirectory: string;
  /** The plaintext listen address, or `*` for all interfaces. */
  readonly host: string;
  /** The plaintext client port. 0 means any free port. */
  readonly port: number | 'none';
  /** The TLS listen address, or `*` for all interfaces. */
  readonly secureHost: string;
  /** The TLS client port, if any. 0 means any free port. */
  readonly securePort: number | undefined;
  /** Whether the plaintext port also accepts TLS. */
  readonly portUnification: 'plain' | 'plain_and_tls';
  /** Required if any client port accepts TLS. */
  readonly tls: TlsConfig | undefined;
  /** Whether clients and members need no credential, unless other settings require one. */
  readonly allowAnonymous: boolean;
  /** Client authentication settings. */
  readonly identity: IdentityConfig;
  /** Undefined for a standalone server. */
  readonly ensemble: EnsembleConfig | undefined;
  /** The interval between session expiry checks, and the unit of default timeouts (`tickTime`). */
  readonly tickMs: number;
  /** The minimum negotiated session timeout. */
  readonly sessionTimeoutMsMin: number;
  /** The maximum negotiated session timeout. */
  readonly sessionTimeoutMsMax: number;
  /** Maximum connections per IP address (`maxClientCnxns`). 0 means no limit. */
  readonly connectionsPerAddressMax: number;
  /** Maximum connections in total (`maxCnxns`). 0 means no limit. */
  readonly connectionsMax: number;
  /** The maximum frame size, which also bounds znode data (`jute.maxbuffer`). */
  readonly frameBytesMax: number;
  /** The number of log entries between snapshots (`snapCount`). */
  readonly snapshotEntries: number;
  /** The number of snapshots to retain, along with the log segments they need. */
  readonly snapshotsKept: number | 'all';
  /** The size at which a log segment is rolled. */
  readonly segmentBytesMax: number;
  /** Whether to fsync before acknowledging a write (`forceSync`). */
  readonly sync: 'always' | 'never';
  /** The enabled four-letter words. */
  readonly fourLetterWords: ReadonlySet<string> | 'all';
  /** A memory limit below that of the machine, the container and `ulimit` (`memoryLimitInMb`). */
  readonly memoryLimitBytes: number | undefined;
  /** The free disk space below which new work is refused (`diskReserveInMb`). Undefined derives it from the data. */
  readonly diskReserveBytes: number | undefined;
  /** Whether TTL znodes are enabled. */
  readonly extendedTypes: 'enabled' | 'disabled';
  /** The superuser's `user:base64(sha1(user:password))`. */
  readonly superDigest: string | undefined;
  /** `enforced`: hard quotas reject writes and soft quotas log warnings. `counted`: usage is only tracked. */
  readonly quotas: 'enforced' | 'counted';
  /** The OpenSSL name of the hash for digest authentication. */
  readonly digestAlgorithm: string;
  /** Whether ACLs are enforced (`skipACL`). */
  readonly accessLists: 'checked' | 'skipped';
  /** A path that cannot be created with an open ACL (`reeve.requireAclAt`). */
  readonly requireAclAt: string | undefined;
  /** The error for `reconfig` requests. `unimplemented` means enabled, and is returned only by a standalone server. */
  readonly reconfiguration: 'unimplemented' | 'reconfig_disabled';
  /** Above this many outstanding writes, connections that have one are paused (`globalOutstandingLimit`). */
  readonly writesMax: number;
  /** At this many outstanding writes, all connections are paused. Undefined means no limit. */
  readonly requestsMax: number | undefined;
  /** How long a request may be deferred before it is rejected as throttled. Undefined means no limit. */
  readonly requestWaitMsMax: number | undefined;
  /** The rate limit for handshakes, if any. */
  readonly connectThrottle: ConnectThrottleSettings | undefined;
  /** The TCP listen backlog. */
  readonly unacceptedConnectionsMax: number;
  /** The interval between checks for empty containers and expired TTL znodes. */
  readonly reapIntervalMs: number;
  /** How long a container that never had a child is kept. 0 means forever. */
  readonly containerNeverUsedMs: number;
  /** Undefined if the admin server is disabled. */
  readonly admin: AdminConfig | undefined;
  /** Undefined if the metrics server is disabled. */
  readonly metrics: MetricsConfig | undefined;
  /** The audit log path, or `-` for standard output. Undefined if auditing is disabled. */
  readonly auditFile: string | undefined;
  /** An fsync slower than this logs a warning. */
  readonly syncWarnMs: number;
  /** The text of the configuration file with secrets redacted, or empty if there is none. */
  readonly initialConfiguration: string;
}

const TICKS_MIN = 2;
const TICKS_MAX = 20;

/** A partial configuration. Missing and undefined fields get their defaults. */
export type GivenConfig = Pick<CoordinatorConfig, 'dataDirectory'> & {
  readonly [K in keyof CoordinatorConfig]?: CoordinatorConfig[K] | undefined;
};

/** Applies the defaults. */
export function coordinatorConfig(given: GivenConfig): CoordinatorConfig {
  const tickMs = given.tickMs ?? 2_000;
  const defaults: CoordinatorConfig = {
    dataDirectory: given.dataDirectory,
    logDirectory: given.dataDirectory,
    host: '127.0.0.1',
    port: 2181,
    secureHost: '127.0.0.1',
    securePort: undefined,
    portUnification: 'plain',
    tls: undefined,
    allowAnonymous: false,
    identity: identityDefaults,
    ensemble: undefined,
    tickMs,
    sessionTimeoutMsMin: tickMs * TICKS_MIN,
    sessionTimeoutMsMax: tickMs * TICKS_MAX,
    connectionsPerAddressMax: 60,
    connectionsMax: 0,
    frameBytesMax: FRAME_BYTES_MAX,
    snapshotEntries: STORAGE_DEFAULTS.snapshotEntries,
    snapshotsKept: STORAGE_DEFAULTS.snapshotsKept,
    segmentBytesMax: STORAGE_DEFAULTS.segmentBytesMax,
    sync: 'always',
    fourLetterWords: new Set(['srvr']),
    memoryLimitBytes: undefined,
    diskReserveBytes: undefined,
    extendedTypes: 'disabled',
    superDigest: undefined,
    quotas: 'counted',
    digestAlgorithm: 'sha1',
    accessLists: 'checked',
    requireAclAt: undefined,
    reconfiguration: 'reconfig_disabled',
    writesMax: replicaDefaults.writesMax,
    requestsMax: undefined,
    requestWaitMsMax: undefined,
    connectThrottle: undefined,
    unacceptedConnectionsMax: 1024,
    containerNeverUsedMs: replicaDefaults.containerNeverUsedMs,
    reapIntervalMs: 60_000,
    admin: undefined,
    metrics: undefined,
    auditFile: undefined,
    syncWarnMs: 1_000,
    initialConfiguration: '',
  };
  const overrides = Object.entries(given).filter(([, value]) => value !== undefined);
  return { ...defaults, ...Object.fromEntries(overrides) };
}
