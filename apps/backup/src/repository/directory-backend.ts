import { randomBytes } from 'node:crypto';
import { chown, mkdir, opendir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ignoreCodes } from '@reeve/base';
import { makeDataPrivate, PRIVATE_DIRECTORY, PRIVATE_FILE } from '@reeve/base/private-files';
import type { BlobContent } from '@reeve/history/backup';
import { nodeDisk } from '@reeve/storage';

const PAGE_MAX = 1_000;
const FOLDERS = ['backups', 'objects', 'locks'];

/** Keeps each key in a file that only its owner can read. As in a bucket, a file appears whole or not at all. */
export class DirectoryBackend {
  readonly #directory: string;
  #isRepaired = false;

  constructor(directory: string) {
    this.#directory = directory;
  }

  async put(key: string, { chunks }: BlobContent): Promise<void> {
    const file = join(this.#directory, key);
    const folder = dirname(file);
    const temporary = `${file}.${randomBytes(6).toString('hex')}.tmp`;
    if ((await mkdir(folder, PRIVATE_DIRECTORY)) !== undefined) {
      await this.#handOver(folder);
      await nodeDisk.syncDirectory(this.#directory);
    }
    if (!this.#isRepaired) makeDataPrivate(this.#directory, (name) => FOLDERS.includes(name));
    this.#isRepaired = true;
    try {
      await writeFile(temporary, chunks, { ...PRIVATE_FILE, flush: true });
      await this.#handOver(temporary);
      await rename(temporary, file);
    } catch (error) {
      await rm(temporary, { force: true });
      throw error;
    }
    await nodeDisk.syncDirectory(folder);
  }

  async get(key: string): Promise<BlobContent | undefined> {
    const data = await readFile(join(this.#directory, key)).catch(ignoreCodes('ENOENT'));
    return data && { bytes: data.length, chunks: [data] };
  }

  async delete(key: string): Promise<void> {
    const file = join(this.#directory, key);
    await rm(file, { force: true });
    // Make a manifest's deletion durable, or a crash could bring it back after its objects have been deleted.
    if (key.endsWith('.json')) await nodeDisk.syncDirectory(dirname(file));
  }

  async *list(folder: string): AsyncIterable<readonly { readonly key: string }[]> {
    const page: { key: string }[] = [];
    for await (const { name } of (await opendir(join(this.#directory, folder)).catch(ignoreCodes('ENOENT'))) ?? []) {
      if (page.push({ key: `${folder}/${name}` }) === PAGE_MAX) yield page.splice(0);
    }
    yield page;
  }

  /** If root runs the backup, gives new files to the directory's owner, so that the service can still use them. */
  async #handOver(path: string): Promise<void> {
    if (process.getuid?.() !== 0) return;
    const { uid, gid } = await stat(this.#directory);
    if (uid !== 0) await chown(path, uid, gid);
  }
}
