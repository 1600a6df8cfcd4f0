import { mkdirSync, renameSync, rmSync } from 'node:fs';
import { posix } from 'node:path';
import { PRIVATE_DIRECTORY, PRIVATE_FILE } from '@reeve/base/private-files';
import { type ReadEntry, x } from 'tar';

/** Limits on the unpacked size and entry count of a release. */
export interface UnpackLimits {
  readonly bytesMax: number;
  readonly entriesMax: number;
}

const RELEASE_LIMITS: UnpackLimits = { bytesMax: 512 * 1024 * 1024, entriesMax: 50_000 };

/** Checks the entries of a release archive one by one. The CLI runs the same check before uploading. */
export class ReleaseCheck {
  /** Why the archive is rejected, if it is. */
  problem: string | undefined;
  /** The unpacked size so far. */
  bytes = 0;
  #entries = 0;
  readonly #limits: UnpackLimits;

  constructor(limits: UnpackLimits = RELEASE_LIMITS) {
    this.#limits = limits;
  }

  /** Returns whether the archive is still acceptable. */
  add(entry: ReadEntry): boolean {
    const { bytesMax, entriesMax } = this.#limits;
    this.bytes += entry.size;
    this.#entries += 1;
    this.problem ??= checkEntry(entry);
    if (this.bytes > bytesMax) this.problem ??= `it contains more than ${formatBytes(bytesMax)}`;
    if (this.#entries > entriesMax) this.problem ??= `it contains more than ${entriesMax} files`;
    return this.problem === undefined;
  }
}

/**
 * Unpacks a release atomically: `directory` only appears once it is complete.
 *
 * @throws if the archive is invalid or exceeds the limits
 */
export async function unpack(archive: string, directory: string, limits?: UnpackLimits): Promise<void> {
  const temporary = `${directory}.unfinished`;
  rmSync(temporary, { recursive: true, force: true });
  mkdirSync(temporary, PRIVATE_DIRECTORY);
  const check = new ReleaseCheck(limits);
  const { mode } = PRIVATE_DIRECTORY;
  const filter = (_path: string, given: unknown) => {
    const entry = given as ReadEntry;
    entry.mode = (entry.mode ?? PRIVATE_FILE.mode) & mode;
    return check.add(entry);
  };
  try {
    // As root, tar would restore the packer's uid, which may belong to another user on this host.
    await x({
      file: archive,
      cwd: temporary,
      strict: true,
      preservePaths: false,
      preserveOwner: false,
      dmode: mode,
      filter,
    });
    if (check.problem !== undefined) throw new RangeError(check.problem);
    rmSync(directory, { recursive: true, force: true });
    renameSync(temporary, directory);
  } finally {
    rmSync(temporary, { recursive: true, force: true });
  }
}

/** Allows only files, directories, and links that stay inside the release. */
function checkEntry({ path, type, linkpath }: ReadEntry): string | undefined {
  if (escapesRoot(path)) return `"${path}" is outside the release`;
  if (type === 'File' || type === 'OldFile' || type === 'Directory') return undefined;
  // A hard link's target is relative to the archive root; a symbolic link's is relative to its directory.
  const target = type === 'Link' ? (linkpath ?? '') : posix.join(posix.dirname(path), linkpath ?? '');
  if (type !== 'SymbolicLink' && type !== 'Link') return `"${path}" is not a file, directory or link`;
  return posix.isAbsolute(linkpath ?? '') || escapesRoot(target)
    ? `"${path}" links to a path outside the release`
    : undefined;
}

function escapesRoot(path: string): boolean {
  const normal = posix.normalize(path);
  return posix.isAbsolute(normal) || normal === '..' || normal.startsWith('../');
}

function formatBytes(bytes: number): string {
  const mebibytes = bytes / 1024 / 1024;
  return Number.isInteger(mebibytes) ? `${mebibytes} MiB` : `${bytes} bytes`;
}
