import {
  type AgentRecord,
  type FleetRecord,
  type FleetState,
  type HostDrain,
  isDrained,
  latestRevision,
} from './fleet.ts';
import { fits } from './placement.ts';
import { workerKind } from './worker-kind.ts';

/** The progress of a rolling deployment. */
export interface FleetProgress {
  /** Healthy workers of the latest revision. */
  readonly healthy: number;
  readonly wanted: number;
  /** Workers of earlier revisions that still take any task. */
  readonly old: number;
}

/** Computes the progress of a fleet towards its latest revision. */
export function rolloutProgress(
  { name, record, state }: { readonly name: string; readonly record: FleetRecord; readonly state: FleetState },
  hosts: readonly { readonly agent?: AgentRecord; readonly drain?: HostDrain | undefined }[],
  now: number,
): FleetProgress {
  const { spec } = latestRevision(record);
  const kind = workerKind(spec);
  const isLatest = (revision: number) =>
    record.revisions.some((one) => one.revision === revision && workerKind(one.spec) === kind);
  const agents = hosts.flatMap(({ agent }) => agent ?? []);
  const workers = agents
    .flatMap(({ workers }) => workers)
    .filter(({ fleet, phase, pinnedOnly }) => fleet === name && phase !== 'stopping' && !pinnedOnly);
  const open = hosts.filter((host) => host.agent !== undefined && !isDrained(host, now) && fits(spec, host.agent));
  const wanted = spec.scale === undefined ? spec.count : (state.count ?? spec.count);
  return {
    healthy: workers.filter(({ revision, phase }) => phase === 'healthy' && isLatest(revision)).length,
    wanted: spec.per === 'host' ? wanted * open.length : wanted,
    old: workers.filter(({ revision }) => !isLatest(revision)).length,
  };
}
