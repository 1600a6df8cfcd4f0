import type { Coordination, ReadResult, RequestOptions } from '@reeve/client';
import {
  type DrainedHosts,
  FleetPaths,
  type HostDrain,
  type Records,
  toCoordinatorTime,
  tryDecodeRecord,
} from '@reeve/fleets';
import { readAll } from '../reads/read-records.ts';

/** Reads the drained hosts. Takes one request if there are none. */
export async function readDrainedHosts(
  client: Coordination,
  root: string,
  request: RequestOptions = {},
): Promise<DrainedHosts> {
  const fleetPaths = new FleetPaths(root);
  const [folder] = await client.multiRead([{ op: 'getChildren', path: fleetPaths.folder('hosts') }], request);
  return readDrains(client, { fleetPaths, hosts: listNames(folder) }, request);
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
  const [hosts, plans] = await client.multiRead(
    folders.map((path) => ({ op: 'getChildren', path })),
    request,
  );
  const [drained, retired] = await Promise.all([
    readDrains(client, { fleetPaths, hosts: listNames(hosts) }, request),
    readRetiredWorkers(client, { root, hosts: listNames(plans) }, request),
  ]);
  return { drained, retired };
}

/** Returns an entry for each of `hosts`. */
export async function readRetiredWorkers(
  client: Coordination,
  { root, hosts }: { readonly root: string; readonly hosts: readonly string[] },
  request: RequestOptions = {},
): Promise<RetiredWorkers> {
  const fleetPaths = new FleetPaths(root);
  const paths = hosts.map((host) => fleetPaths.path('host-plans', host));
  const found = await readAll(client, paths, request);
  return new Map(hosts.map((host, at) => [host, decodePlan(found[at])?.retired?.map(({ name }) => name) ?? []]));
}

async function readDrains(
  client: Coordination,
  { fleetPaths, hosts }: { readonly fleetPaths: FleetPaths; readonly hosts: readonly string[] },
  request: RequestOptions,
): Promise<DrainedHosts> {
  const paths = hosts.map((host) => fleetPaths.path('hosts', host));
  const found = await readAll(client, paths, request);
  const drained = new Map<string, HostDrain>();
  for (const [at, host] of hosts.entries()) {
    const record = found[at];
    if (record === undefined || !('data' in record)) continue;
    const drain = toCoordinatorTime(tryDecodeRecord('host', record.data) ?? {}, record.stat.mtime).drain;
    if (drain !== undefined) drained.set(host, drain);
  }
  return drained;
}

function listNames(folder: ReadResult | undefined): readonly string[] {
  return folder !== undefined && 'children' in folder ? folder.children : [];
}

function decodePlan(result: ReadResult | undefined): Records['host plan'] | undefined {
  return result !== undefined && 'data' in result ? tryDecodeRecord('host plan', result.data) : undefined;
}
