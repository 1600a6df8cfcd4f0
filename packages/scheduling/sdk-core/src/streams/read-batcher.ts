import type { Coordination, ReadResult } from '@reeve/client';
import { readAll } from '@reeve/task-store';

interface Batch {
  readonly indexByPath: Map<string, number>;
  readonly results: Promise<readonly ReadResult[]>;
}

const openBatches = new WeakMap<Coordination, Batch>();

/** Reads a znode together with the others of this turn of the event loop. One write of a worker wakes many readers. */
export async function readBatched(client: Coordination, path: string): Promise<ReadResult | undefined> {
  const { indexByPath, results } = openBatches.get(client) ?? openBatch(client);
  const index = indexByPath.get(path) ?? indexByPath.size;
  indexByPath.set(path, index);
  return (await results)[index];
}

function openBatch(client: Coordination): Batch {
  const indexByPath = new Map<string, number>();
  const results = new Promise((resolve) => setImmediate(resolve)).then(() => {
    openBatches.delete(client);
    return readAll(client, [...indexByPath.keys()]);
  });
  const batch = { indexByPath, results };
  openBatches.set(client, batch);
  return batch;
}
