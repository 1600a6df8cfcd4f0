import { randomBytes } from 'node:crypto';
import { mkdtemp, readdir, rm, symlink } from 'node:fs/promises';
import { connect, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { codeOf, messageOf } from '@reeve/base';
import { makeDataPrivate } from '@reeve/base/private-files';
import { sleep } from '@reeve/base/timers';
import { nodeDisk } from './disk.ts';
import { isCoordinatorEntry } from './file-names.ts';
import { StorageError } from './storage-error.ts';

const NAME_PATTERN = /^owner\.(\d+)\.[0-9a-f]+\.sock$/;
/** Unix socket paths are limited to 108 bytes on Linux and 104 elsewhere. */
const SOCKET_PATH_BYTES_MAX = 100;
const PROBE_DEADLINE_MS = 2_000;
const deadCodes: ReadonlySet<string | undefined> = new Set(['ECONNREFUSED', 'ENOENT']);
const ATTEMPTS = 5;
const PAUSE_MS = 40;

/** A fallback that is writable in many containers whose temporary directory is not. */
const SHARED_MEMORY = '/dev/shm';

/** An exclusive lock on a directory, held until `release` or until the process dies. */
export interface DirectoryLock {
  release(): Promise<void>;
}

/**
 * Locks a data directory, and makes it private.
 *
 * Each contender first listens on its own Unix socket in the directory and then looks for others, so of two that start
 * together at least one sees the other. A socket that refuses connections belongs to a dead process, even if its pid
 * has been reused.
 *
 * @param isOwn selects the caller's entries in the directory, besides the locks
 * @throws StorageError `directory_locked` or `directory_unusable`
 */
export async function lockDirectory(directory: string, isOwn = isCoordinatorEntry): Promise<DirectoryLock> {
  await makeUsable(directory, (name) => NAME_PATTERN.test(name) || isOwn(name));
  for (let attempt = 1; ; attempt += 1) {
    const lock = await claim(directory);
    const holder = await otherOwner(directory, lock.name);
    if (holder === undefined) return lock;
    await lock.release();
    if (attempt === ATTEMPTS) throw new StorageError({ code: 'directory_locked', directory, holder });
    // Two contenders may both have backed off. Jitter lets one of them win.
    await sleep(PAUSE_MS * attempt * (0.5 + Math.random()));
  }
}

async function makeUsable(directory: string, isOwn: (name: string) => boolean): Promise<void> {
  try {
    await nodeDisk.list(directory);
    makeDataPrivate(directory, isOwn);
  } catch (error) {
    throw new StorageError({ code: 'directory_unusable', directory, reason: messageOf(error) }, { cause: error });
  }
}

async function claim(directory: string): Promise<DirectoryLock & { readonly name: string }> {
  const name = `owner.${process.pid}.${randomBytes(6).toString('hex')}.sock`;
  const server = createServer((socket) => socket.destroy());
  try {
    await withShortPath(directory, name, (path) => listen(server, path));
  } catch (error) {
    throw new StorageError({ code: 'directory_unusable', directory, reason: messageOf(error) }, { cause: error });
  }
  server.unref();
  return {
    name,
    async release() {
      await new Promise((resolve) => server.close(resolve));
      await rm(join(directory, name), { force: true });
    },
  };
}

/** Finds a live owner other than `own`, and deletes the sockets of dead ones. */
async function otherOwner(directory: string, own: string): Promise<string | undefined> {
  for (const name of await readdir(directory)) {
    const pid = NAME_PATTERN.exec(name)?.[1];
    if (pid === undefined || name === own) continue;
    if (await withShortPath(directory, name, isAlive)) return `process ${pid}`;
    await rm(join(directory, name), { force: true });
  }
  return undefined;
}

function listen(server: Server, path: string): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen(path, () => {
      server.removeListener('error', reject);
      resolve();
    });
  });
}

function isAlive(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(path);
    const settle = (value: boolean) => {
      socket.destroy();
      resolve(value);
    };
    socket.once('connect', () => settle(true));
    socket.once('error', (error) => settle(!deadCodes.has(codeOf(error))));
    // A timeout means a stopped or busy process. A dead one's socket refuses immediately.
    socket.setTimeout(PROBE_DEADLINE_MS, () => settle(true));
  });
}

/** Calls `use` with the socket's path, through a temporary symlink if the real path is too long. */
async function withShortPath<T>(directory: string, name: string, use: (path: string) => Promise<T>): Promise<T> {
  const direct = join(directory, name);
  if (Buffer.byteLength(direct) <= SOCKET_PATH_BYTES_MAX) return use(direct);
  const linkDirectory = await mkdtemp(join(tmpdir(), 'reeve-')).catch(() => mkdtemp(join(SHARED_MEMORY, 'reeve-')));
  try {
    await symlink(directory, join(linkDirectory, 'd'));
    return await use(join(linkDirectory, 'd', name));
  } finally {
    await rm(linkDirectory, { recursive: true, force: true });
  }
}
