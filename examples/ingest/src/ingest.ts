import type { Reeve } from 'reeve';
import { embed } from './embed.ts';

export interface Chunk {
  readonly tenant: string;
  readonly text: string;
}

/** Stores the provider's limits in the cluster, where they hold for all workers. Call it on every start. */
export async function protectProvider(reeve: Reeve, requestsPerSecond: number): Promise<void> {
  await reeve.rates.set({ key: 'embeddings' }, `${requestsPerSecond}/s`, { burst: 1 });
  await reeve.breakers.set({ key: 'embeddings' }, { failures: 3, backoff: '1s', backoffMax: '5s' });
}

/** Submits one ordinary task for each chunk. */
export function ingest(reeve: Reeve, chunks: readonly Chunk[]) {
  return Promise.all(chunks.map(({ tenant, text }) => reeve.submit(embed, text, { tags: { tenant } })));
}
