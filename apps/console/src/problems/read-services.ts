import { bracketIpv6, ignoreCodes } from '@reeve/base';
import type { ClientTls, Coordination, RequestOptions } from '@reeve/client';
import type { FleetState } from '@reeve/fleets';
import { type PausesAndLimits, readPausesAndLimits, readQueueLateness } from '@reeve/sdk/following';
import { type HistoryState, HistoryStore, readBackupRecord, readCapacity, readOutboxes } from '@reeve/task-store';
import { FleetStore } from '@reeve/task-store/fleets';
import { listOtherProcesses } from '@reeve/task-store/migration';
import type { BackupRecord, Layout, OutboxState } from '@reeve/tasks';
import { readConsoleCertificates } from '../ensemble/console-certificates.ts';
import type { HeldCertificate } from '../ensemble/expiring-certificates.ts';
import { parseAddresses, sendWord } from '../ensemble/query-member.ts';
import { listZooKeeperProblems, WORDS, type ZooKeeperProblem } from './zookeeper-problems.ts';

interface ReadOptions {
  readonly layout: Layout;
  readonly request: RequestOptions;
}

/** The settings and services of a namespace that can have a problem. */
export interface ServiceState extends PausesAndLimits {
  /** Configured latency thresholds by queue, in milliseconds. */
  readonly lateness: ReadonlyMap<string, number>;
  /** Undefined if history is not enabled, or hidden from the caller. */
  readonly history: HistoryState | undefined;
  readonly backups: BackupRecord;
  readonly outboxes: readonly OutboxState[];
  readonly fleets: ReadonlyMap<string, FleetState>;
  /** The expiring certificates of the consoles. */
  readonly certificates: readonly HeldCertificate[];
  /** The processes with another protocol number. */
  readonly otherProcesses: readonly { readonly description: string }[];
}

export async function readServices(client: Coordination, { layout, request }: ReadOptions): Promise<ServiceState> {
  const [settings, lateness, history, backups, outboxes, fleets, certificates, otherProcesses] = await Promise.all([
    readPausesAndLimits(client, layout, request),
    readQueueLateness(client, layout, request),
    new HistoryStore(client, layout.root).read(request).catch(ignoreCodes('no_auth')),
    readBackupRecord(client, layout.root, request),
    readOutboxes(client, layout, request),
    new FleetStore(client, layout.root).states(),
    readConsoleCertificates(client, layout.root, request),
    listOtherProcesses({ client, layout }),
  ]);
  return { ...settings, lateness, history, backups, outboxes, fleets, certificates, otherProcesses };
}

/** Checks the capacity and the settings of Apache ZooKeeper. Reeve's own coordinators report their problems themselves. */
export async function readZooKeeperProblems(
  client: Coordination,
  { layout, request }: ReadOptions,
  { connect = '', tls }: { readonly connect?: string | undefined; readonly tls?: ClientTls | undefined },
): Promise<readonly ZooKeeperProblem[]> {
  const capacity = await readCapacity(client, layout.root, request);
  if (capacity.server === 'reeve') return [];
  const servers = parseAddresses(connect).map(async (target) => {
    const answers = await Promise.all(WORDS.map(async (word) => [word, await sendWord(word, target, tls)] as const));
    return { address: `${bracketIpv6(target.host)}:${target.port}`, ...Object.fromEntries(answers) };
  });
  return listZooKeeperProblems(capacity, await Promise.all(servers));
}
