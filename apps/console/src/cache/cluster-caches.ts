import type { ConnectOptions, Reeve, ScheduleReport } from '@reeve/sdk';
import {
  type ClusterState,
  getSession,
  MembershipReader,
  readClusterState,
  readKeyLimits,
  Throttles,
} from '@reeve/sdk/following';
import { countKeyLoads, type TaskIndex } from '@reeve/task-index';
import { PermitStore, readAll } from '@reeve/task-store';
import { FleetStore, type StoredFleet, type StoredHost } from '@reeve/task-store/fleets';
import { type CountsRecord, decodeCounts, type TaskId } from '@reeve/tasks';
import type { LimitedKeys } from '../api/schemas/responses.ts';
import type { EnsembleView } from '../ensemble/ensemble-view.ts';
import { queryEnsemble } from '../ensemble/query-member.ts';
import { readServices, readZooKeeperProblems, type ServiceState } from '../problems/read-services.ts';
import type { ZooKeeperProblem } from '../problems/zookeeper-problems.ts';
import { CachedValue } from './cached-value.ts';
import { addSteps, summarizeLimitedKeys } from './limited-keys.ts';

/** Cluster membership, settings and services. */
export interface ClusterMembership extends ClusterState, ServiceState, Pick<CountsRecord, 'missingChanges'> {
  /** The state of the rate limits of queues and handlers. */
  readonly throttles: Throttles;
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
const AGE_MS_MAX = {
  membership: 2_000,
  schedules: 5_000,
  fleets: 5_000,
  coordinators: 2_000,
  keys: 2_000,
  zooKeeper: 30_000,
};
/** A coordinator that takes longer to respond counts as unreachable. */
const READ_MS_MAX = 3_000;

/** Caches of cluster state other than tasks. Each is read only while it is requested. */
export class ClusterCaches {
  readonly membership: CachedValue<ClusterMembership>;
  readonly schedules: CachedValue<readonly ScheduleReport[]>;
  readonly fleets: CachedValue<Fleets>;
  readonly limitedKeys: CachedValue<LimitedKeys>;
  readonly coordinators: CachedValue<Ensemble>;
  readonly zooKeeper: CachedValue<readonly ZooKeeperProblem[]>;

  /** @param index receives the workers' releases and supplies the concurrency keys of tasks */
  constructor(reeve: Reeve, servers: Pick<ConnectOptions, 'connect' | 'tls'>, index: TaskIndex) {
    const { connection, layout } = getSession(reeve);
    const deadline = { timeoutMs: READ_MS_MAX };
    this.membership = new CachedValue({
      keepWarm: true,
      ageMsMax: AGE_MS_MAX.membership,
      read: () =>
        connection.run(async (client, request) => {
          const [cluster, services, throttles, [counts]] = await Promise.all([
            readClusterState(client, { layout, request }),
            readServices(client, { layout, request }),
            Throttles.read(client, layout, { request }),
            readAll(client, [layout.counts], request),
          ]);
          for (const { workerId, record } of cluster.workers)
            if (record?.labels.release !== undefined) index.learnRelease(workerId, record.labels.release);
          const { missingChanges } = (counts && 'data' in counts && decodeCounts(counts.data)) || {};
          return { ...cluster, ...services, throttles, missingChanges };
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
    this.zooKeeper = new CachedValue({
      ageMsMax: AGE_MS_MAX.zooKeeper,
      read: () => connection.run((client, request) => readZooKeeperProblems(client, { layout, request }, servers)),
    });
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
      const view = await queryEnsemble(connect, tls);
      since = view.status === 'whole' ? undefined : (since ?? Date.now());
      return { ...view, ...(since !== undefined && { since }) };
    },
  });
}
