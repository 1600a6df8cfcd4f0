import { RELEASE_LABEL, ResourceBudget, type WorkerOffer } from '@reeve/tasks';
import type { AgentRecord, FleetSpec } from './fleet.ts';

/** The remaining capacity of a host during planning. */
export interface HostCapacity {
  readonly agent: AgentRecord;
  /** Free memory in MiB. */
  freeMb: number;
  readonly resources: ResourceBudget;
  /** Planned workers of all fleets. */
  workers: number;
}

/** Whether a host has the labels that the fleet requires, and resources for one of its workers. */
export function fits({ hosts, resources }: FleetSpec, agent: AgentRecord): boolean {
  if (resources !== undefined && !new ResourceBudget(agent).fits(resources)) return false;
  const labels: Labels = { host: agent.host, ...agent.labels };
  return Object.entries(hosts).every(([name, values]) => values.includes(labels[name] ?? ''));
}

type Labels = Readonly<Record<string, string>>;

/** The digest prefix length that identifies a release. */
const RELEASE_DIGITS = 12;

/** A worker's labels: the host's, overridden by the fleet's. */
export function workerLabels(spec: Pick<FleetSpec, 'labels' | 'release'>, host: Pick<AgentRecord, 'labels'>): Labels {
  return { ...host.labels, ...ownLabels(spec) };
}

/** The fleet's own labels. The `release` label lets operators attribute failures to a release. */
function ownLabels({ labels, release }: Pick<FleetSpec, 'labels' | 'release'>): Labels {
  return { ...(release !== undefined && { release: release.slice(0, RELEASE_DIGITS) }), ...labels };
}

/** The name by which tasks are pinned to the fleet's release. */
export function findReleaseName(spec: FleetSpec): string | undefined {
  return ownLabels(spec)[RELEASE_LABEL] || spec.env.REEVE_RELEASE || undefined;
}

/** The combinations of labels, memory and resources that the fleet's workers can offer on the matching hosts. */
export function workerOffers(spec: FleetSpec, agents: readonly AgentRecord[]): readonly WorkerOffer[] {
  const labels = agents.filter((agent) => fits(spec, agent)).map((agent) => workerLabels(spec, agent));
  // Include the host-independent labels, because agents can be briefly offline.
  return [ownLabels(spec), ...labels].map((one) => ({
    labels: one,
    ...(spec.memoryMb > 0 && { memoryMb: spec.memoryMb }),
    ...(spec.resources && { resources: spec.resources }),
  }));
}

/** Whether a worker would fit on the host once the workers with the specs `freed` have stopped. */
export function fitsWithout(
  spec: FleetSpec,
  { freeMb, resources }: HostCapacity,
  freed: readonly FleetSpec[],
): boolean {
  const budget = resources.without(freed.map((one) => one.resources ?? {}));
  return (
    freed.reduce((sum, { memoryMb }) => sum + memoryMb, freeMb) >= spec.memoryMb && budget.fits(spec.resources ?? {})
  );
}

/** Takes the capacity for up to `count` workers, spread away from their siblings. Returns the host of each. */
export function placeWorkers(
  spec: FleetSpec,
  capacities: readonly HostCapacity[],
  { count, siblings }: { readonly count: number; readonly siblings: readonly { readonly host: string }[] },
): readonly string[] {
  const onHost = new Map<string, number>();
  const add = (host: string) => onHost.set(host, (onHost.get(host) ?? 0) + 1);
  for (const { host } of siblings) add(host);
  const hosts: string[] = [];
  while (hosts.length < count) {
    const place = pickHost(spec, capacities, onHost);
    if (place === undefined) break;
    place.freeMb -= spec.memoryMb;
    place.resources.take(spec.resources ?? {});
    place.workers += 1;
    add(place.agent.host);
    hosts.push(place.agent.host);
  }
  return hosts;
}

/**
 * Picks the host for a new worker: among those with enough memory and resources, the one with the fewest workers of this fleet, then
 * the fewest workers overall.
 *
 * @param siblings the fleet's planned workers per host
 */
function pickHost(
  { memoryMb, resources = {} }: FleetSpec,
  capacities: readonly HostCapacity[],
  siblings: ReadonlyMap<string, number>,
): HostCapacity | undefined {
  const onHost = ({ agent }: HostCapacity) => siblings.get(agent.host) ?? 0;
  let best: HostCapacity | undefined;
  for (const capacity of capacities) {
    if (capacity.freeMb < memoryMb || !capacity.resources.fits(resources)) continue;
    if (best === undefined) best = capacity;
    else {
      const order = onHost(capacity) - onHost(best) || capacity.workers - best.workers;
      if (order < 0 || (order === 0 && capacity.agent.host < best.agent.host)) best = capacity;
    }
  }
  return best;
}
