import type { Coordination, RequestOptions } from '@reeve/client';
import { readAll } from '@reeve/task-store';
import { decodeRecord, type Records } from './codec.ts';
import { type HostDrain, isDrained } from './fleet.ts';
import { FleetPlaces } from './paths.ts';

/** A worker id is the worker name followed by a hyphen and ten digits. */
const SUFFIX_LENGTH = 11;

/** A drained host. The drain may have expired. */
export interface DrainedHost {
  readonly drain: HostDrain;
  /** Workers in the host's plan. They keep taking tasks until their replacements have started elsewhere. */
  readonly planned: ReadonlySet<string>;
}

/** Drained hosts by name. */
export type DrainedHosts = ReadonlyMap<string, DrainedHost>;

interface WorkerLocation {
  readonly workerId: string;
  readonly host: string;
}

/** Reads the drained hosts. Takes one request if there are none. */
export async function readDrainedHosts(
  client: Coordination,
  root: string,
  request: RequestOptions = {},
): Promise<DrainedHosts> {
  const places = new FleetPlaces(root);
  const [folder] = await client.multiRead([{ op: 'getChildren', path: places.folder('hosts') }], request);
  const hosts = folder !== undefined && 'children' in folder ? folder.children : [];
  if (hosts.length === 0) return new Map();
  const paths = hosts.flatMap((host) => [places.path('hosts', host), places.path('host-plans', host)]);
  const found = await readAll(client, paths, request);
  const drained = new Map<string, DrainedHost>();
  for (const [at, host] of hosts.entries()) {
    const [record, plan] = [found[2 * at], found[2 * at + 1]];
    if (record === undefined || !('data' in record)) continue;
    const drain = byTheirClock(tryDecode('host', record.data) ?? {}, record.stat.mtime).drain;
    const workers = plan !== undefined && 'data' in plan ? tryDecode('host plan', plan.data)?.workers : undefined;
    if (drain !== undefined) drained.set(host, { drain, planned: new Set(workers?.map(({ name }) => name)) });
  }
  return drained;
}

/**
 * Returns the drain that stops a worker from getting new tasks. Fleet workers are exempt, because their agent stops
 * them.
 */
export function drainOf(drained: DrainedHosts, { workerId, host }: WorkerLocation, now: number): HostDrain | undefined {
  const found = drained.get(host);
  if (found === undefined || !isDrained(found, now) || found.planned.has(nameOfWorker({ workerId }))) return undefined;
  return found.drain;
}

/** Rebases a timed drain on the znode's modification time, so that the client's clock does not matter. */
export function byTheirClock({ drain }: Records['host'], writtenAt: number): Records['host'] {
  if (drain?.until === undefined) return drain === undefined ? {} : { drain };
  return { drain: { ...drain, since: writtenAt, until: writtenAt + drain.until - drain.since } };
}

/** Extracts the worker name from a worker id. */
export function nameOfWorker({ workerId }: Pick<WorkerLocation, 'workerId'>): string {
  return workerId.slice(0, -SUFFIX_LENGTH);
}

/** Whether a host name is a valid znode name, which draining requires. */
export function isHostName(name: string): boolean {
  return /^[^/\p{C}]+$/u.test(name) && name !== '.' && name !== '..';
}

/** Ignores records that this version cannot decode. */
function tryDecode<Name extends keyof Records>(name: Name, data: Buffer | null): Records[Name] | undefined {
  try {
    return decodeRecord(name, data);
  } catch {
    return undefined;
  }
}
