import { collect } from '@reeve/history/backup';
import { hashBlob } from '@reeve/task-store';
import type { Manifest } from '../src/repository/manifest.ts';
import { Repository } from '../src/repository/repository.ts';
import { FileWriter, ObjectWriter } from '../src/repository/stored-files.ts';

/** @param beforeCall runs before each call of the backend, so that a test can interleave others */
export function createRepository(beforeCall: () => Promise<void> = async () => {}) {
  const files = new Map<string, Buffer>();
  const repository = new Repository('memory', {
    async put(key, { chunks }) {
      await beforeCall();
      files.set(key, await collect(chunks));
    },
    async get(key) {
      await beforeCall();
      const data = files.get(key);
      return data && { bytes: data.length, chunks: [data] };
    },
    async delete(key) {
      await beforeCall();
      files.delete(key);
    },
    async *list(folder) {
      await beforeCall();
      yield [...files.keys()].filter((key) => key.startsWith(`${folder}/`)).map((key) => ({ key }));
    },
  });
  return { repository, files };
}

/** Manifests sort by `n`. */
export function makeManifest(n: number, changes: Partial<Manifest> = {}): Manifest {
  const empty = { bytes: 0, parts: [] };
  const facts = { id: `2030010${n}-000000-0000`, cluster: 'a', zxid: n, at: n, tookMs: 1, host: 'h', problems: [] };
  return {
    ...facts,
    coordinator: empty,
    blobs: { count: 0, bytes: 0, deleted: 0, index: empty },
    releases: [],
    ...changes,
  };
}

/** Writes a backup that has these blobs. */
export async function addBackup(repository: Repository, n: number, blobs: readonly string[]): Promise<Manifest> {
  const objects = await ObjectWriter.open(repository);
  const [tree, index] = [new FileWriter(objects), new FileWriter(objects)];
  await tree.write(Buffer.from(`tree ${n}`));
  for (const id of blobs) {
    await objects.add(Buffer.from(id));
    await index.writeLine({ namespace: 'default', id, bytes: id.length, sha256: hashBlob(id), use: 'live' });
  }
  const content = { count: blobs.length, bytes: 0, deleted: 0, index: await index.finish() };
  const manifest = makeManifest(n, { coordinator: await tree.finish(), blobs: content });
  await repository.writeManifest(manifest);
  return manifest;
}
