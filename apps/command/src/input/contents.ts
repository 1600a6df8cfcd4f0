import { closeSync, fstatSync, openSync, readFileSync, type Stats } from 'node:fs';
import { open } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';

/**
 * `/dev/stdin`, `<(…)` and `-` can be read only once; a second read silently returns nothing. Their contents are
 * therefore cached.
 */
const pipeCache = new Map<string, Buffer>();
const streamCache = new WeakMap<Readable, Promise<Buffer>>();

/** Matches standard input by name, because its file system paths cannot be opened when it is a socket. */
export function isStandardInput(file: string): boolean {
  return ['-', '/dev/stdin', '/dev/fd/0', '/proc/self/fd/0'].includes(file);
}

/** The name of an input in messages. */
export function inputName(file: string): string {
  return isStandardInput(file) ? 'standard input' : file;
}

/** Reads a whole file, or standard input. */
export async function contents(file: string, stdin: Readable = process.stdin): Promise<Buffer> {
  if (isStandardInput(file)) return readStream(stdin);
  const handle = await open(file);
  try {
    const pipe = pipeKey(await handle.stat());
    return cached(pipe) ?? cache(pipe, await handle.readFile());
  } finally {
    await handle.close();
  }
}

/** Reads a whole file synchronously, for option parsers. */
export function contentsSync(file: string): Buffer {
  const descriptor = openSync(file, 'r');
  try {
    const pipe = pipeKey(fstatSync(descriptor));
    return cached(pipe) ?? cache(pipe, readFileSync(descriptor));
  } finally {
    closeSync(descriptor);
  }
}

function readStream(stdin: Readable): Promise<Buffer> {
  const bytes = streamCache.get(stdin) ?? buffer(stdin);
  streamCache.set(stdin, bytes);
  return bytes;
}

/** Returns the cache key of a pipe, or undefined for a file that can be read again. */
function pipeKey(stats: Stats): string | undefined {
  return stats.isFIFO() || stats.isSocket() ? `${stats.dev}:${stats.ino}` : undefined;
}

function cached(pipe: string | undefined): Buffer | undefined {
  return pipe === undefined ? undefined : pipeCache.get(pipe);
}

function cache(pipe: string | undefined, bytes: Buffer): Buffer {
  if (pipe !== undefined) pipeCache.set(pipe, bytes);
  return bytes;
}
