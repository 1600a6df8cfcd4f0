import type { Coordination, RequestOptions } from '@reeve/client';
import {
  type DrainedHost,
  type DrainedHosts,
  decodeRecord,
  FleetPaths,
  type Records,
  toCoordinatorTime,
} from '@reeve/fleets';
import { readAll } from '../read-records.ts';

/** Reads the drained hosts. Takes one request if there are none. */
export async function readDrainedHosts(
  client: Coordination,
  root: string,
  request: RequestOptions = {},
): Promise<DrainedHosts> {
  const fleetPaths = new FleetPaths(root);
  const [folder] = await client.multiRead([{ op: 'getChildren', path: fleetPaths.folder('hosts') }], request);
  const hosts = folder !== undefined && 'children' in folder ? folder.children : [];
  if (hosts.length === 0) return new Map();
  const paths = hosts.flatMap((host) => [fleetPaths.path('hosts', host), fleetPaths.path('host-plans', host)]);
  const found = await readAll(client, paths, request);
  const drained = new Map<string, DrainedHost>();
  for (const [at, host] of hosts.entries()) {
    const [record, plan] = [found[2 * at], found[2 * at + 1]];
    if (record === undefined || !('data' in record)) continue;
    const drain = toCoordinatorTime(tryDecode('host', record.data) ?? {}, record.stat.mtime).drain;
    const workers = plan !== undefined && 'data' in plan ? tryDecode('host plan', plan.data)?.workers : undefined;
    if (drain !== undefined) drained.set(host, { drain, planned: new Set(workers?.map(({ name }) => name)) });
  }
  return drained;
}

/** Ignores records that this version cannot decode. */
function tryDecode<Name extends keyof Records>(name: Name, data: Buffer | null): Records[Name] | undefined {
  try {
    return decodeRecord(name, data);
  } catch {
    return undefined;
  }
}
