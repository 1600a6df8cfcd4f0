import { chunk, fallBackOn } from '@reeve/base';
import { type Coordination, readMany } from '@reeve/client';
import { decodeInstance } from '../instance/instance-record.ts';
import type { ServiceInstance } from '../instance/service-instance.ts';
import { DEFAULT_SERVICES_ROOT, servicePath } from '../instance/service-paths.ts';

/** Maximum number of records that are held undecoded. */
const READ_BATCH_SIZE = 64;

/** A snapshot of a service. */
export interface ServiceListing {
  readonly service: string;
  /** Sorted by id. */
  readonly instances: readonly ServiceInstance[];
  /** Znodes that do not hold a valid instance: the reason, by id. */
  readonly broken: ReadonlyMap<string, string>;
}

/** Lists all service names in sorted order, including services without instances. */
export async function listServices(client: Coordination, root = DEFAULT_SERVICES_ROOT): Promise<readonly string[]> {
  return listChildren(client, root);
}

/** Reads the current instances of a service. An unknown service has none. */
export async function readService(
  client: Coordination,
  { service, root = DEFAULT_SERVICES_ROOT }: { readonly service: string; readonly root?: string | undefined },
): Promise<ServiceListing> {
  const path = servicePath(root, service);
  const ids = await listChildren(client, path);
  const instances: ServiceInstance[] = [];
  const broken = new Map<string, string>();
  for (const batch of chunk(ids, READ_BATCH_SIZE)) {
    const parts = batch.map((id) => ({ op: 'getData', path: `${path}/${id}` }) as const);
    const results = await readMany(client, parts);
    for (const [i, result] of results.entries()) {
      const id = batch[i] as string;
      // The instance was removed after the listing.
      if (!result.ok || !('data' in result)) continue;
      const read = decodeInstance({ service, id }, result.data ?? new Uint8Array());
      if (read.ok) instances.push(read.instance);
      else broken.set(id, read.reason);
    }
  }
  return { service, instances, broken };
}

async function listChildren(client: Coordination, path: string): Promise<readonly string[]> {
  return (await client.getChildren(path).catch(fallBackOn('no_node', []))).toSorted();
}
