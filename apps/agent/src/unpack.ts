import { mkdirSync, renameSync, rmSync } from 'node:fs';
import { posix } from 'node:path';
import { type ReadEntry, x } from 'tar';

/** Limits on the unpacked size and entry count of a release. */
export interface UnpackLimits {
  readonly bytesMax: number;
  readonly entriesMax: number;
}

const RELEASE_LIMITS: UnpackLimits = { bytesMax: 512 * 1024 * 1024, entriesMax: 50_000 };

/** Why an archive is rejected, if it is. */
type Problem = string | undefined;

/**
 * Unpacks a release atomically: `directory` only appears once it is complete.
 *
 * @throws if the archive is invalid or exceeds the limits
 */
export async function unpack(
  archive: string,
  directory: string,
  { bytesMax, entriesMax }: UnpackLimits = RELEASE_LIMITS,
): Promise<void> {
  const temporary = `${directory}.unfinished`;
  rmSync(temporary, { recursive: true, force: true });
  mkdirSync(temporary, { recursive: true });
  let problem: Problem;
  let bytes = 0;
  let entries = 0;
  const filter = (_path: string, entry: unknown) => {
    bytes += (entry as ReadEntry).size;
    entries += 1;
    problem ??= checkEntry(entry as ReadEntry);
    if (bytes > bytesMax) problem ??= `it contains more than ${formatBytes(bytesMax)}`;
    if (entries > entriesMax) problem ??= `it contains more than ${entriesMax} files`;
    return problem === undefined;
  };
  try {
    // As root, tar would restore the packer's uid, which may belong to another user on this host.
    await x({ file: archive, cwd: temporary, strict: true, preservePaths: false, preserveOwner: false, filter });
    if (problem !== undefined) throw new RangeError(problem);
    rmSync(directory, { recursive: true, force: true });
    renameSync(temporary, directory);
  } finally {
    rmSync(temporary, { recursive: true, force: true });
  }
}

/** Allows only files, directories, and links that stay inside the release. */
function checkEntry({ path, type, linkpath }: ReadEntry): Problem {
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
