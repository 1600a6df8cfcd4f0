import type { Coordination } from '@reeve/client';
import { readBlobReferences } from '@reeve/task-store';
import { Layout, namespaceRoot } from '@reeve/tasks';
import type { BlobCatalog } from './blob-catalog.ts';
import type { NeededBlob } from './needed-blobs.ts';

interface Context {
  readonly client: Coordination;
  /** The cluster root. */
  readonly root: string;
  readonly catalog: BlobCatalog;
}

/** Whether a task waits for a blob that the store lacks: it refers to the blob, and no operator has given that up. */
export async function isAwaited(
  { client, root, catalog }: Context,
  { namespace, taskId, id }: Omit<NeededBlob, 'bytes'>,
): Promise<boolean> {
  const own = (await readBlobReferences(client, new Layout(namespaceRoot({ root, namespace })), [taskId])).get(taskId);
  if (own === undefined || (own !== 'unreadable' && !own.some((blob) => blob.id === id))) return false;
  return !(await catalog.listGivenUp(namespace, [taskId])).has(id);
}
