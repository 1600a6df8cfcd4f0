import type { ConnectOptions, MasterSummary, PrimarySummary, Reeve, ScheduleReport, WorkerSummary } from '@reeve/sdk';
import {
  getSession,
  MembershipReader,
  type PausesAndLimits,
  readFailingHandlers,
  readKeyLimits,
  readPausesAndLimits,
  readQueueLateness,
  readSubscriptions,
  Throttles,
} from '@reeve/sdk/following';
import { countKeyLoads, type TaskIndex } from '@reeve/task-index';
import { type HistoryState, HistoryStore, PermitStore, readBackupRecord, readOutboxes } from '@reeve/task-store';
import { FleetStore, type StoredFleet, type StoredHost } from '@reeve/task-store/fleets';
import type { BackupRecord, EventSubscription, FailingHandler, OutboxState, TaskId } from '@reeve/tasks';
import type { LimitedKeys } from '../api/schemas/responses.ts';
import { readConsoleCertificates } from '../ensemble/console-certificates.ts';
import { type EnsembleView, ensembleView } from '../ensemble/ensemble-view.ts';
import type { HeldCertificate } from '../ensemble/expiring-certificates.ts';
import { parseAddresses, queryMember } from '../ensemble/query-member.ts';
import { CachedValue } from './cached-value.ts';
import { addSteps, summarizeLimitedKeys } from './limited-keys.ts';

/** Cluster membership, pauses and limits. */
export interface ClusterMembership extends PausesAndLimits {
  readonly workers: readonly WorkerSummary[];
  readonly masters: readonly MasterSummary[];
  readonly primary: PrimarySummary | undefined;
  /** Configured latency thresholds by queue, in milliseconds. */
  readonly lateness: ReadonlyMap<string, number>;
  /** The state of the rate limits of queues and handlers. */
  readonly throttles: Throttles;
  readonly backups?: BackupRecord;
  readonly outboxes?: readonly OutboxState[];
  readonly subscriptions?: readonly EventSubscription[];
  /** Absent if the namespace has no history. */
  readonly history?: HistoryState | undefined;
  readonly failingHandlers?: readonly FailingHandler[];
  /** The expiring certificates of the consoles. */
  readonly certificates?: readonly HeldCertificate[];
}

export interface Fleets {
  readonly fleets: readonly StoredFleet[];
  readonly hosts: readonly StoredHost[];
}

/** Ensemble health, with the time since which it has been unhealthy. */
export interface Ensemble extends EnsembleView {
  readonly since?: number;
}

/** Maximum age of each cache. It bounds the coordinator reads, whatever the number of viewers. */
const AGE_MS_MAX = { membership: 2_000, schedules: 5_000, fleets: 5_000, coordinators: 2_000, keys: 2_000 };
/** A coordinator that takes longer to respond counts as unreachable. */
const READ_MS_MAX = 3_000;

/** Caches of cluster state other than tasks. Each is read only while it is requested. */
export class ClusterCaches {
  readonly membership: CachedValue<ClusterMembership>;
  readonly schedules: CachedValue<readonly ScheduleReport[]>;
  readonly fleets: CachedValue<Fleets>;
  readonly limitedKeys: CachedValue<LimitedKeys>;
  readonly coordinators: CachedValue<Ensemble>;

  /** @param index receives the workers' releases and supplies the concurrency keys of tasks */
  constructor(reeve: Reeve, servers: Pick<ConnectOptions, 'connect' | 'tls'>, index: TaskIndex) {
    const { connection, layout } = getSession(reeve);
    const deadline = { timeoutMs: READ_MS_MAX };
    this.membership = new CachedValue({
      keepWarm: true,
      ageMsMax: AGE_MS_MAX.membership,
      read: () =>
        connection.run(async (client, request) => {
          const membership = new MembershipReader(client, layout, request);
          const [workers, masters, primary, pausesAndLimits, lateness, history, backups, outboxes] = await Promise.all([
            membership.workers(),
            membership.masters(),
            membership.primary(),
            readPausesAndLimits(client, layout, request),
            readQueueLateness(client, layout, request),
            new HistoryStore(client, layout.root).read(request),
            readBackupRecord(client, layout.root, request),
            readOutboxes(client, layout, request),
          ]);
          for (const { workerId, record } of workers)
            if (record?.labels.release !== undefined) index.learnRelease(workerId, record.labels.release);
          const [throttles, failingHandlers, certificates, subscriptions] = await Promise.all([
            Throttles.read(client, layout, { request }),
            readFailingHandlers(client, layout, request),
            readConsoleCertificates(client, layout.root, request),
            readSubscriptions(client, { layout, workers }, request),
          ]);
          return {
            workers,
            masters,
            primary,
            ...pausesAndLimits,
            lateness,
            throttles,
            history,
            backups,
            outboxes,
            subscriptions,
            failingHandlers,
            certificates,
          };
        }, deadline),
    });
    this.schedules = new CachedValue({
      keepWarm: true,
      ageMsMax: AGE_MS_MAX.schedules,
      read: () => reeve.schedules.list(deadline),
    });
    this.limitedKeys = new CachedValue({
      keepWarm: true,
      ageMsMax: AGE_MS_MAX.keys,
      read: async () => {
        const findKeys = (taskId: TaskId) =>
          index.has(taskId) ? index.rows.keys.at(index.rows.columns.keys[index.rows.find(taskId)] as number) : [];
        const [limits, slots] = await connection.run(
          // A failed read of the limits counts as no limits, so it is the read of the primary that detects an outage.
          (client, request) =>
            Promise.all([
              readKeyLimits(client, layout, request),
              new PermitStore(client, layout, request).listSlots(findKeys),
              new MembershipReader(client, layout, request).primary(),
            ]),
          deadline,
        );
        return summarizeLimitedKeys(addSteps(countKeyLoads(index.rows, Date.now()), slots), limits);
      },
    });
    this.coordinators = createEnsembleCache(servers);
    this.fleets = new CachedValue({
      keepWarm: true,
      ageMsMax: AGE_MS_MAX.fleets,
      read: () =>
        connection.run(async (client) => {
          const store = new FleetStore(client, layout.root);
          return { fleets: await store.fleets(), hosts: await store.hosts() };
        }, deadline),
    });
  }
}

function createEnsembleCache({ connect = '', tls }: Pick<ConnectOptions, 'connect' | 'tls'>): CachedValue<Ensemble> {
  let since: number | undefined;
  return new CachedValue({
    keepWarm: true,
    ageMsMax: AGE_MS_MAX.coordinators,
    read: async () => {
      const view = ensembleView(await Promise.all(parseAddresses(connect).map((address) => queryMember(address, tls))));
      since = view.status === 'whole' ? undefined : (since ?? Date.now());
      return { ...view, ...(since !== undefined && { since }) };
    },
  });
}
