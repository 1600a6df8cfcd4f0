import type { Coordination, RequestOptions } from '@reeve/client';
import { type DrainedHosts, FleetPaths, type HostDrain, toCoordinatorTime, tryDecodeRecord } from '@reeve/fleets';
import { listSmall, readAll, readZnodes, toZnode } from '../reads/read-records.ts';

/** Reads the drained hosts. Takes one request if there are none. */
export async function readDrainedHosts(
  client: Coordination,
  root: string,
  request: RequestOptions = {},
): Promise<DrainedHosts> {
  const [hosts = []] = await listSmall(client, [new FleetPaths(root).folder('hosts')], request);
  return readDrains(client, { root, hosts }, request);
}

interface Hosts {
  readonly root: string;
  readonly hosts: readonly string[];
}

/** The names of the retired workers by host. */
export type RetiredWorkers = ReadonlyMap<string, readonly string[]>;

/** What keeps registered workers from getting tasks. */
export interface WorkerRestrictions {
  readonly drained: DrainedHosts;
  readonly retired: RetiredWorkers;
}

/** Takes one request if no host is drained or has a plan. */
export async function readWorkerRestrictions(
  client: Coordination,
  root: string,
  request: RequestOptions = {},
): Promise<WorkerRestrictions> {
  const fleetPaths = new FleetPaths(root);
  const folders = (['hosts', 'host-plans'] as const).map((name) => fleetPaths.folder(name));
  const [hosts = [], planned = []] = await listSmall(client, folders, request);
  const [drained, retired] = await Promise.all([
    readDrains(client, { root, hosts }, request),
    readRetiredWorkers(client, { root, hosts: planned }, request),
  ]);
  return { drained, retired };
}

/** Returns an entry for each of `hosts`. */
export async function readRetiredWorkers(
  client: Coordination,
  { root, hosts }: Hosts,
  request: RequestOptions = {},
): Promise<RetiredWorkers> {
  const paths = hosts.map((host) => new FleetPaths(root).path('host-plans', host));
  const znodes = (await readAll(client, paths, request)).map(toZnode);
  const plans = znodes.map((znode) => znode && tryDecodeRecord('host plan', znode.data));
  return new Map(hosts.map((host, at) => [host, plans[at]?.retired?.map(({ name }) => name) ?? []]));
}

async function readDrains(client: Coordination, { root, hosts }: Hosts, request: RequestOptions) {
  const paths = hosts.map((host) => new FleetPaths(root).path('hosts', host));
  const drained = new Map<string, HostDrain>();
  for (const { at, data, stat } of await readZnodes(client, paths, request)) {
    const { drain } = toCoordinatorTime(tryDecodeRecord('host', data) ?? {}, stat.mtime);
    if (drain !== undefined) drained.set(hosts[at] as string, drain);
  }
  return drained;
}
