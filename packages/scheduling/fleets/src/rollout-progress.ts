import {
  type AgentRecord,
  type FleetRecord,
  type FleetState,
  type HostDrain,
  isDrained,
  latestRevision,
  type PlannedWorker,
  type WorkerProcess,
} from './fleet.ts';
import { fits } from './placement.ts';
import { hasLatestKind } from './worker-kind.ts';

/** The progress of a rolling deployment. */
export interface FleetProgress {
  /** Healthy workers of the latest revision. */
  readonly healthy: number;
  readonly wanted: number;
  /** Workers of earlier revisions that still take any task. */
  readonly old: number;
}

/** What is known about a host that can run fleet workers. */
export interface HostReport {
  readonly host: string;
  /** Absent while the agent is offline. */
  readonly agent?: AgentRecord;
  readonly drain?: HostDrain | undefined;
  /** The workers that have outlived their agent. A `stopping` one gets no tasks, and exits once the agent is back. */
  readonly offlineWorkers?: readonly (PlannedWorker & { readonly phase: 'healthy' | 'stopping' })[];
}

export type HostedWorker = WorkerProcess & { readonly host: string };

const WITHOUT_AGENT = { exits: 0, reason: 'its agent is offline' } as const;

/** Lists the workers of a fleet, including those that have outlived their agent. */
export function listFleetWorkers(name: string, hosts: readonly HostReport[]): readonly HostedWorker[] {
  return hosts
    .flatMap(({ host, agent, offlineWorkers = [] }) => [
      ...(agent?.workers ?? []).map((worker) => ({ ...worker, host })),
      ...offlineWorkers.map((worker) => ({ ...worker, ...WITHOUT_AGENT, host })),
    ])
    .filter(({ fleet }) => fleet === name);
}

/** Computes the progress of a fleet towards its latest revision. */
export function rolloutProgress(
  { name, record, state }: { readonly name: string; readonly record: FleetRecord; readonly state: FleetState },
  hosts: readonly HostReport[],
  now: number,
): FleetProgress {
  const { spec } = latestRevision(record);
  const isLatest = (revision: number) => hasLatestKind(record, revision);
  const listServing = (on: readonly HostReport[]) =>
    listFleetWorkers(name, on).filter(({ phase, pinnedOnly }) => phase !== 'stopping' && !pinnedOnly);
  const workers = listServing(hosts);
  const offline = listServing(hosts.filter(({ agent }) => agent === undefined)).filter(({ revision }) =>
    isLatest(revision),
  );
  const open = hosts.filter((host) => host.agent !== undefined && !isDrained(host, now) && fits(spec, host.agent));
  const wanted = spec.scale === undefined ? spec.count : (state.count ?? spec.count);
  return {
    healthy: workers.filter(({ revision, phase }) => phase === 'healthy' && isLatest(revision)).length,
    wanted: spec.per === 'host' ? wanted * open.length + offline.length : wanted,
    old: workers.filter(({ revision }) => !isLatest(revision)).length,
  };
}
