import type { BlobBackend } from '../../../apps/history/src/blobs/blob-backend.ts';
import type { BlobCatalog } from '../../../apps/history/src/blobs/blob-catalog.ts';
import { collect } from '../../../apps/history/src/blobs/blob-content.ts';
import type { BlobEntry } from '../../../apps/history/src/blobs/blob-fate.ts';

export function createBackend(blobs: Map<string, Buffer>, onDelete: (key: string) => void): BlobBackend {
  return {
    kind: 'files',
    put: async (key, { chunks }) => void blobs.set(key, await collect(chunks)),
    async putAll(added) {
      for (const { key, data } of added) blobs.set(key, data);
    },
    async get(key) {
      const data = blobs.get(key);
      return data && { bytes: data.length, chunks: [data] };
    },
    async delete(key) {
      onDelete(key);
      blobs.delete(key);
    },
    async *list() {
      yield [...blobs].map(([key, { length }]) => ({ key, bytes: length }));
    },
  };
}

/** The simulator has no archive, no quotas, no erasures, and no operator who gives blobs up. */
export function createCatalog(entries: Map<string, BlobEntry>): BlobCatalog {
  return {
    async add(added) {
      for (const entry of added) entries.set(entry.id, entries.get(entry.id) ?? entry);
    },
    listDue: async (now) => [...entries.values()].filter(({ checkAt }) => checkAt <= now),
    async settle(fates) {
      for (const [entry, fate] of fates) {
        if (entries.get(entry.id) !== entry) continue;
        if (fate === 'delete') entries.delete(entry.id);
        else entries.set(entry.id, { ...entry, ...fate });
      }
    },
    markErased: async () => {},
    listArchived: async () => new Set(),
    readTotals: async () => [],
    async *listAll() {
      yield [...entries.values()];
    },
    listNewest: async () => [],
    giveUp: async () => {},
    listGivenUp: async () => new Set(),
  };
}
