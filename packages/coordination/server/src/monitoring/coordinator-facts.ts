import type { CertificateExpiry } from '@reeve/base/certificates';
import type { ConnectionStatus, ReplicaStatus } from '@reeve/replica';
import type { CoordinatorConfig } from '../config/config.ts';
import type { Ports } from '../listener.ts';
import type { LinkFacts } from '../peers/link-traffic.ts';
import type { PressureReport } from '../pressure/pressure-monitor.ts';
import type { ConnectionStats } from './connection-stats.ts';
import type { StorageStatistics } from './storage-statistics.ts';
import type { Totals } from './traffic.ts';

/** The state of one client connection. */
export interface ConnectionFacts {
  readonly address: string;
  readonly port: number;
  readonly transport: 'plain' | 'tls';
  /** The connect time, in milliseconds since the epoch. */
  readonly sinceMs: number;
  readonly stats: ConnectionStats;
  /** The replica's view of the connection. Undefined before the first frame. */
  readonly status: ConnectionStatus | undefined;
}

/** ZooKeeper's trace mask. It can be set and read, but has no effect. */
export interface TraceMask {
  value: number;
}

/** A snapshot of a running coordinator's state. */
export interface CoordinatorFacts {
  readonly config: CoordinatorConfig;
  readonly ports: Ports;
  readonly nowMs: number;
  readonly uptimeMs: number;
  readonly totals: Totals;
  readonly storage: StorageStatistics;
  readonly status: ReplicaStatus;
  readonly connections: readonly ConnectionFacts[];
  /** The connections to other members. */
  readonly links: readonly LinkFacts[];
  /** The number of times that this member's data has differed from another's without a majority for either. */
  readonly disputes: number;
  /** The number of corrupt or malformed frames from other members. */
  readonly invalidFrames: number;
  /** Log bytes not yet written to disk. */
  readonly backlogBytes: number;
  readonly pressure: PressureReport;
  /** The first certificate to expire in each key store and trust store in use. */
  readonly certificates: readonly CertificateExpiry[];
  readonly trace: TraceMask;
}
