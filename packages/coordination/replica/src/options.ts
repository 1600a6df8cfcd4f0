import type { ClassifyWrite, WriteRules } from '@reeve/tree';
import type { SessionId } from '@reeve/wire';
import type { ZabOptions } from '@reeve/zab';
import type { SaslOptions } from './auth/sasl-exchange.ts';
import type { ParseServerSpec } from './membership-text.ts';
import type { Standing } from './outbox.ts';

/** The options of a replica. A replica has no clock, randomness or cryptography of its own. */
export interface ReplicaOptions extends WriteRules {
  /** `off`: it takes no part in the comparisons of the replicas, which would dominate a simulation of days. */
  readonly comparisons?: 'off' | undefined;
  /** The unit of session timeouts. */
  readonly tickMs: number;
  /** Requested session timeouts are clamped to this range. */
  readonly sessionTimeoutMinMs: number;
  readonly sessionTimeoutMaxMs: number;
  /** The first session id to assign; later ids count up from it. None of them may have been used before. */
  readonly firstSessionId: SessionId;
  /** Whether read-only clients may connect while this member is not part of a quorum. */
  readonly readOnlyMode: 'enabled' | 'disabled';
  /** Whether the leader of a multi-member ensemble also accepts clients (ZooKeeper's leaderServes). */
  readonly leaderServes: 'clients' | 'members_only';
  /** Election and replication options. */
  readonly zab: ZabOptions;
  /** The zxid at which this member has diverged before. With it, the member stays out of the ensemble. */
  readonly divergedZxid?: number | undefined;
  /** The last stored `Outbox.standing`. Default: `trusted`. */
  readonly standing?: Standing;
  /** Parses the server specifications in a membership. */
  readonly readPlace: ParseServerSpec;
  /** Derives a session's 16-byte password. Deterministic for a given id and secret. */
  readonly sessionPassword: (session: SessionId, secret: Buffer) => Buffer;
  /** The password secret to use until a leader sends its own. */
  readonly sessionSecret: Buffer;
  /** Computes the base64 SHA-1 of `user:password` for the `digest` scheme. */
  readonly digest: (credentials: Buffer) => string;
  /** `super:<digest>` of the superuser, if any. */
  readonly superDigest: string | undefined;
  /** The certificate subject of the superuser, if any. */
  readonly x509SuperUser: string | undefined;
  /** SASL settings. Undefined disables SASL. */
  readonly saslServer: SaslOptions | undefined;
  /** A client must authenticate with one of these schemes before other requests. Empty means no requirement. */
  readonly requiredSchemes: ReadonlySet<string>;
  /** Whether ACLs are checked (ZooKeeper's skipACL). */
  readonly accessLists: 'checked' | 'skipped';
  /** Whether hard quotas reject writes and soft quotas log warnings (ZooKeeper's enforceQuota). */
  readonly quotas: 'enforced' | 'counted';
  /** Decides which writes are refused first as memory or disk run out. Without it, none is. */
  readonly classifyWrite?: ClassifyWrite | undefined;
  /** Whether the outbox carries audit records. */
  readonly audit: 'on' | 'off';
  /** Interval between scans of containers and TTL znodes. */
  readonly containerCheckIntervalMs: number;
  /** How long a container may wait for its first child. 0 means forever. */
  readonly containerNeverUsedMs: number;
  /** Maximum number of containers and TTL znodes checked per tick. */
  readonly containersPerTickMax: number;
  /** Limit on watched paths, summed over connections. Above it, the connection with the most is closed. */
  readonly watchesMax: number;
  /** Unanswered requests above which a connection is congested, and the server stops reading from it. */
  readonly requestsPerConnectionMax: number;
  /** Total unanswered writes above which every connection with an unanswered write is congested. */
  readonly writesMax: number;
  /** Total unanswered writes at which all connections are congested. */
  readonly requestsMax: number;
  /** Hard limit on total unanswered writes. A client that exceeds it is disconnected. */
  readonly outstandingMax: number;
}

/** Default options. Ticks and timeouts match ZooKeeper's. */
export const replicaDefaults = {
  tickMs: 2000,
  readOnlyMode: 'disabled',
  leaderServes: 'clients',
  readPlace: () => undefined,
  sessionTimeoutMinMs: 4000,
  sessionTimeoutMaxMs: 40_000,
  superDigest: undefined,
  x509SuperUser: undefined,
  saslServer: undefined,
  requiredSchemes: new Set<string>(),
  x509: 'refused',
  sasl: 'refused',
  timeToLive: 'refused',
  audit: 'off',
  reconfiguration: 'reconfig_disabled',
  accessLists: 'checked',
  quotas: 'counted',
  containerCheckIntervalMs: 60_000,
  containerNeverUsedMs: 0,
  containersPerTickMax: 10_000,
  watchesMax: 5_000_000,
  requestsPerConnectionMax: 1000,
  writesMax: 20_000,
  requestsMax: Number.POSITIVE_INFINITY,
  outstandingMax: 160_000,
} as const satisfies Partial<ReplicaOptions>;
