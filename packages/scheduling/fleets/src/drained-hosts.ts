import type { Coordination, RequestOptions } from '@reeve/client';
import { readAll } from '@reeve/task-store';
import { decodeRecord, type Records } from './codec.ts';
import { type HostDrain, isDrained } from './fleet.ts';
import { FleetPlaces } from './paths.ts';

/** What follows the name of a worker in its id: a hyphen and ten digits. */
const SUFFIX_LENGTH = 11;

/** A host that somebody has drained, perhaps until a time that is over. */
export interface DrainedHost {
  readonly drain: HostDrain;
  /** The names of workers that its agent is to run: they go on until others have started elsewhere. */
  readonly planned: ReadonlySet<string>;
}

/** The hosts that somebody has drained, by name. */
export type DrainedHosts = ReadonlyMap<string, DrainedHost>;

/** A worker, as far as it matters where it runs. */
interface Placed {
  readonly workerId: string;
  readonly host: string;
}

/** Reads which hosts are drained; one request as long as none is. */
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
    const drain = byTheirClock(readable('host', record.data) ?? {}, record.stat.mtime).drain;
    const workers = plan !== undefined && 'data' in plan ? readable('host plan', plan.data)?.workers : undefined;
    if (drain !== undefined) drained.set(host, { drain, planned: new Set(workers?.map(({ name }) => name)) });
  }
  return drained;
}

/** Why a worker is to be given nothing new: its host is drained, and no agent sees to that. */
export function drainOf(drained: DrainedHosts, { workerId, host }: Placed, now: number): HostDrain | undefined {
  const found = drained.get(host);
  if (found === undefined || !isDrained(found, now) || found.planned.has(nameOfWorker({ workerId }))) return undefined;
  return found.drain;
}

/** Whoever drains a host says for how long; the coordinators say since when. */
export function byTheirClock({ drain }: Records['host'], writtenAt: number): Records['host'] {
  if (drain?.until === undefined) return drain === undefined ? {} : { drain };
  return { drain: { ...drain, since: writtenAt, until: writtenAt + drain.until - drain.since } };
}

/** The name that a worker was started with. */
export function nameOfWorker({ workerId }: Pick<Placed, 'workerId'>): string {
  return workerId.slice(0, -SUFFIX_LENGTH);
}

/** Whether a host of this name can be drained: it is the name of a znode then. */
export function isHostName(name: string): boolean {
  return /^[^/\p{C}]+$/u.test(name) && name !== '.' && name !== '..';
}

/** What another release has written is left to those who keep it. */
function readable<Name extends keyof Records>(name: Name, data: Buffer | null): Records[Name] | undefined {
  try {
    return decodeRecord(name, data);
  } catch {
    return undefined;
  }
}
