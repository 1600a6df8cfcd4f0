import fs from 'node:fs';
import { mkdir, opendir, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { ignoreCodes } from '@reeve/base';
import { PRIVATE_DIRECTORY, PRIVATE_FILE } from '@reeve/base/private-files';
import { nodeDisk } from '@reeve/storage';
import { ByteBudget } from '@reeve/task-store';
import { type BlobBackend, finishWrites, type HeldBlob, type ListedBlob } from './blob-backend.ts';
import type { BlobContent } from './blob-content.ts';

const CHUNK_BYTES = 256 * 1024;
const PAGE_MAX = 500;
/** Bounds the open files, and the work in the thread pool that a download waits behind. */
const BATCHES_MAX = 2;

/** For small files, a `FileHandle` costs several times the CPU of a descriptor. */
const descriptors = {
  open: promisify(fs.open),
  write: promisify(fs.writeFile),
  sync: promisify(fs.fsync),
  close: promisify(fs.close),
};

/** Keeps each blob in a file. A crash can leave a partial file, but no record refers to that. */
export class FileBackend implements BlobBackend {
  readonly kind = 'files';
  readonly #directory: string;
  readonly #requireSpace: () => Promise<void>;
  readonly #durableFolders = new Set<string>();
  readonly #batches = new ByteBudget({ bytesMax: BATCHES_MAX, transfersMax: BATCHES_MAX });

  constructor(directory: string, requireSpace: () => Promise<void>) {
    this.#directory = directory;
    this.#requireSpace = requireSpace;
  }

  put(key: string, { chunks }: BlobContent): Promise<void> {
    const file = join(this.#directory, key);
    return this.#addFiles(dirname(file), () => writeFile(file, chunks, { ...PRIVATE_FILE, flush: true }));
  }

  /** The thread pool works in order, so all files are written before the first is synced, and one commit covers many. */
  putAll(blobs: readonly HeldBlob[]): Promise<void> {
    const toFile = ({ key }: HeldBlob) => join(this.#directory, key);
    const write = () => finishWrites(blobs.map((blob) => writeDurably(toFile(blob), blob.data)));
    return this.#addFiles(dirname(toFile(blobs[0] as HeldBlob)), () => this.#batches.run(1, write));
  }

  /** Makes the folder durable, and then the names of the files that `write` has created in it. */
  async #addFiles(folder: string, write: () => Promise<void>): Promise<void> {
    await this.#requireSpace();
    const created = await mkdir(folder, PRIVATE_DIRECTORY);
    if (created !== undefined || !this.#durableFolders.has(folder)) {
      for (const parent of [dirname(folder), this.#directory, dirname(this.#directory)])
        await nodeDisk.syncDirectory(parent);
      this.#durableFolders.add(folder);
    }
    await write();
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

async function writeDurably(file: string, data: Buffer): Promise<void> {
  const descriptor = await descriptors.open(file, 'w', PRIVATE_FILE.mode);
  try {
    await descriptors.write(descriptor, data);
    await descriptors.sync(descriptor);
  } finally {
    await descriptors.close(descriptor);
  }
}

/** Opens the file only if it is read. */
async function* readChunks(file: string): AsyncIterable<Buffer> {
  yield* fs.createReadStream(file, { highWaterMark: CHUNK_BYTES });
}
