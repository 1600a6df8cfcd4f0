import { close, constants, fdatasync, fsync, ftruncate, open, read, write } from 'node:fs';
import { readdir, rename, rm, stat } from 'node:fs/promises';
import { promisify } from 'node:util';
import { isDsyncDurable, readDiskSpace } from '@reeve/base/platform';
import { makeDirectory } from './make-directory.ts';

export interface DiskFile {
  /** Writes all of `bytes` at `position`. In `durable` mode, resolves once they are synced. */
  write(bytes: Uint8Array, position: number): Promise<void>;
  /** Reads `bytes.length` bytes at `position`, or fewer at the end of the file. */
  read(bytes: Uint8Array, position: number): Promise<number>;
  /** Truncates the file and syncs it. */
  truncate(length: number): Promise<void>;
  /** Flushes all earlier writes to disk. */
  sync(): Promise<void>;
  close(): Promise<void>;
}

/**
 * `durable` creates a new file and syncs every write. `buffered` creates a new file and syncs only on `sync`. Both fail
 * if the file exists. `existing` opens a file for reading and writing, and `read` opens it read-only.
 */
export type OpenMode = 'durable' | 'buffered' | 'existing' | 'read';

/** The file system interface of the storage. Errors carry Node's codes, such as `ENOSPC` and `EIO`. */
export interface Disk {
  open(path: string, mode: OpenMode): Promise<DiskFile>;
  /** Lists a directory, creating it if it is missing. */
  list(directory: string): Promise<readonly string[]>;
  size(path: string): Promise<number>;
  /** The free bytes on the directory's file system. */
  spaceLeft(directory: string): Promise<number>;
  rename(from: string, to: string): Promise<void>;
  /** Deletes a file if it exists. */
  remove(path: string): Promise<void>;
  /** Makes the creations, renames and deletions in `directory` durable. */
  syncDirectory(directory: string): Promise<void>;
}

const openFile = promisify(open);
const closeFile = promisify(close);
const fdatasyncFile = promisify(fdatasync);
const fsyncFile = promisify(fsync);
const ftruncateFile = promisify(ftruncate);

const created = constants.O_RDWR | constants.O_CREAT | constants.O_EXCL;
// O_DSYNC combines a write and its sync into one thread pool call. Where it is not durable, `write` syncs explicitly.
const dataSync = isDsyncDurable() ? constants.O_DSYNC : 0;
const flags: Record<OpenMode, number> = {
  durable: created | dataSync,
  buffered: created,
  existing: constants.O_RDWR,
  read: constants.O_RDONLY,
};

/** The real file system. */
export const nodeDisk: Disk = {
  async open(path, mode) {
    const fd = await openFile(path, flags[mode], 0o600);
    return new NodeFile(fd, mode === 'durable' && dataSync === 0 ? 'after_each_write' : 'as_asked');
  },
  async list(directory) {
    await makeDirectory(directory);
    return readdir(directory);
  },
  async size(path) {
    return (await stat(path)).size;
  },
  async spaceLeft(directory) {
    return (await readDiskSpace(directory)).freeBytes;
  },
  rename,
  remove: (path) => rm(path, { force: true }),
  async syncDirectory(directory) {
    const fd = await openFile(directory, constants.O_RDONLY);
    try {
      await fsyncFile(fd);
    } finally {
      await closeFile(fd);
    }
  },
};

/** The real file system without syncs, for `forceSync=no`. A power failure can lose acknowledged writes. */
export const unsyncedDisk: Disk = {
  ...nodeDisk,
  async open(path, mode) {
    return new NodeFile(await openFile(path, flags[mode] & ~dataSync, 0o600), 'never');
  },
  async syncDirectory() {},
};

class NodeFile implements DiskFile {
  readonly #fd: number;
  readonly #syncs: 'as_asked' | 'after_each_write' | 'never';

  constructor(fd: number, syncs: 'as_asked' | 'after_each_write' | 'never') {
    this.#fd = fd;
    this.#syncs = syncs;
  }

  async write(bytes: Uint8Array, position: number): Promise<void> {
    let done = 0;
    while (done < bytes.length) done += await this.#writeSome(bytes, done, position);
    if (this.#syncs === 'after_each_write') await fdatasyncFile(this.#fd);
  }

  async read(bytes: Uint8Array, position: number): Promise<number> {
    let done = 0;
    while (done < bytes.length) {
      const count = await this.#readSome(bytes, done, position);
      if (count === 0) break;
      done += count;
    }
    return done;
  }

  async truncate(length: number): Promise<void> {
    await ftruncateFile(this.#fd, length);
    await this.sync();
  }

  async sync(): Promise<void> {
    if (this.#syncs !== 'never') await fsyncFile(this.#fd);
  }

  close(): Promise<void> {
    return closeFile(this.#fd);
  }

  #writeSome(bytes: Uint8Array, done: number, position: number): Promise<number> {
    return new Promise((resolve, reject) => {
      write(this.#fd, bytes, done, bytes.length - done, position + done, (error, count) =>
        error === null ? resolve(count) : reject(error),
      );
    });
  }

  #readSome(bytes: Uint8Array, done: number, position: number): Promise<number> {
    return new Promise((resolve, reject) => {
      read(this.#fd, bytes, done, bytes.length - done, position + done, (error, count) =>
        error === null ? resolve(count) : reject(error),
      );
    });
  }
}
