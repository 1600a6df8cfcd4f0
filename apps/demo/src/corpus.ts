import { opendir, stat } from 'node:fs/promises';
import { dirname, extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The text files that the demo processes. */
export interface Corpus {
  readonly files: readonly string[];
  readonly bytes: number;
  /** The directories they were found in. */
  readonly roots: readonly string[];
}

const extensions: ReadonlySet<string> = new Set([
  '.md',
  '.ts',
  '.js',
  '.json',
  '.cjs',
  '.mjs',
  '.txt',
  '.yaml',
  '.yml',
]);
const FILES_MAX = 600;
const FILE_BYTES_MIN = 512;
const FILE_BYTES_MAX = 256 * 1024;
/** Bounds the search, so that a large tree without text files does not stall the demo. */
const DIRECTORIES_MAX = 20_000;
const skipped: ReadonlySet<string> = new Set(['.git', '.turbo', 'reeve-data']);

const installDirectory = () => fileURLToPath(new URL('..', import.meta.resolve('#reeve')));

/** Finds up to 600 text files in `directory`, or by default in the installations of Reeve and then Node.js. */
export async function findCorpus(directory: string | undefined): Promise<Corpus> {
  const roots =
    directory === undefined ? [installDirectory(), join(dirname(process.execPath), '..', 'lib')] : [directory];
  const found: { readonly file: string; readonly size: number }[] = [];
  const used: string[] = [];
  for (const root of roots) {
    if (found.length >= FILES_MAX) break;
    const before = found.length;
    for await (const file of textFiles(root)) {
      found.push(file);
      if (found.length >= FILES_MAX) break;
    }
    if (found.length > before) used.push(root);
  }
  const bytes = found.reduce((sum, { size }) => sum + size, 0);
  return { files: found.map(({ file }) => file), bytes, roots: used };
}

/** Yields text files breadth first. Does not follow symbolic links. */
async function* textFiles(root: string): AsyncGenerator<{ readonly file: string; readonly size: number }> {
  const directories = [root];
  for (let at = 0; at < Math.min(directories.length, DIRECTORIES_MAX); at += 1) {
    const { files, subdirectories } = await list(directories[at] as string);
    directories.push(...subdirectories);
    for (const file of files) {
      const size = await fileSize(file);
      if (size >= FILE_BYTES_MIN && size <= FILE_BYTES_MAX) yield { file, size };
    }
  }
}

interface Listing {
  readonly files: readonly string[];
  readonly subdirectories: readonly string[];
}

async function list(directory: string): Promise<Listing> {
  const files: string[] = [];
  const subdirectories: string[] = [];
  try {
    for await (const entry of await opendir(directory)) {
      const path = join(directory, entry.name);
      if (entry.isDirectory() && !skipped.has(entry.name)) subdirectories.push(path);
      if (entry.isFile() && extensions.has(extname(entry.name))) files.push(path);
    }
  } catch {
    // Skip unreadable directories.
  }
  return { files: files.sort(), subdirectories: subdirectories.sort() };
}

/** Returns 0 if the file no longer exists. */
async function fileSize(file: string): Promise<number> {
  try {
    return (await stat(file)).size;
  } catch {
    return 0;
  }
}
