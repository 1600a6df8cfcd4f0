import { createReadStream } from 'node:fs';
import { mkdir, opendir, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ignoreCodes } from '@reeve/base';
import { nodeDisk } from '@reeve/storage';
import type { BlobBackend, ListedBlob } from './blob-backend.ts';
import type { BlobContent } from './blob-content.ts';

const CHUNK_BYTES = 256 * 1024;
const PAGE_MAX = 500;

/** Keeps each blob in a file. A crash can leave a partial file, but no record refers to that. */
export class FileBackend implements BlobBackend {
  readonly kind = 'files';
  readonly #directory: string;
  readonly #requireSpace: () => Promise<void>;
  readonly #durableFolders = new Set<string>();

  constructor(directory: string, requireSpace: () => Promise<void>) {
    this.#directory = directory;
    this.#requireSpace = requireSpace;
  }

  async put(key: string, { chunks }: BlobContent): Promise<void> {
    const file = join(this.#directory, key);
    const folder = dirname(file);
    await this.#requireSpace();
    const created = await mkdir(folder, { recursive: true, mode: 0o700 });
    if (created !== undefined || !this.#durableFolders.has(folder)) {
      for (const parent of [dirname(folder), this.#directory, dirname(this.#directory)])
        await nodeDisk.syncDirectory(parent);
      this.#durableFolders.add(folder);
    }
    await writeFile(file, chunks, { mode: 0o600, flush: true });
    await nodeDisk.syncDirectory(folder);
  }

  async get(key: string): Promise<BlobContent | undefined> {
    const file = join(this.#directory, key);
    const found = await stat(file).catch(ignoreCodes('ENOENT'));
    return found && { bytes: found.size, chunks: readChunks(file) };
  }

  delete(key: string): Promise<void> {
    return rm(join(this.#directory, key), { force: true });
  }

  async *list(folder: string): AsyncIterable<readonly ListedBlob[]> {
    const page: ListedBlob[] = [];
    for await (const { name } of (await opendir(join(this.#directory, folder)).catch(ignoreCodes('ENOENT'))) ?? []) {
      const found = await stat(join(this.#directory, folder, name)).catch(ignoreCodes('ENOENT'));
      if (found !== undefined) page.push({ key: `${folder}/${name}`, bytes: found.size });
      if (page.length === PAGE_MAX) yield page.splice(0);
    }
    yield page;
  }
}

/** Opens the file only if it is read. */
async function* readChunks(file: string): AsyncIterable<Buffer> {
  yield* createReadStream(file, { highWaterMark: CHUNK_BYTES });
}
