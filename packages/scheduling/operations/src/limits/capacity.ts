import type { Coordination, RequestOptions } from '@reeve/client';
import { type Capacity, createRoot, readCapacity, setZooKeeperCapacity } from '@reeve/task-store';
import { Layout } from '@reeve/tasks';
import { type NamespaceLocation, namespaceRoot } from '@reeve/tasks/namespace-name';

export type CapacityReport = Capacity;

interface CapacityRequest extends RequestOptions {
  /** The new capacity. It applies only to Apache ZooKeeper, because Reeve's coordinators derive their own. */
  readonly setBytes?: number | undefined;
}

/** Returns the capacity of the cluster, after changing it if the request asks for that. */
export async function resolveCapacity(
  client: Coordination,
  place: NamespaceLocation,
  { setBytes, ...request }: CapacityRequest,
): Promise<CapacityReport> {
  const root = namespaceRoot(place);
  const found = await readCapacity(client, root, request);
  if (setBytes === undefined || found.server === 'reeve') return found;
  await createRoot(client, new Layout(place.root));
  await setZooKeeperCapacity(client, root, setBytes);
  return readCapacity(client, root, request);
}
