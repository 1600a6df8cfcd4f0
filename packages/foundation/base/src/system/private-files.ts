/** Keeps data, logs, releases and credentials from the other users of a machine. */

import { closeSync, constants, fchmodSync, lstatSync, mkdirSync, openSync, readdirSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ignoreCodes } from '../errors.ts';

/** The options that create a file for its owner alone. */
export const PRIVATE_FILE = { mode: 0o600 } as const;
/** The options that create a directory, and its missing ancestors, for its owner alone. */
export const PRIVATE_DIRECTORY = { recursive: true, mode: 0o700 } as const;

const OTHERS = 0o077;
const STICKY = 0o1000;

/** Creates a missing data directory, whose ancestors stay open, and calls `makeDataPrivate`. */
export function makePrivateDirectory(directory: string, isOwn: (name: string) => boolean): void {
  mkdirSync(dirname(directory), { recursive: true });
  mkdirSync(directory, PRIVATE_DIRECTORY);
  makeDataPrivate(directory, isOwn);
}

/**
 * Takes the permissions of other users from Reeve's entries in a directory. The directory itself becomes private too, unless
 * it also holds other files, as with `--data-dir .`.
 *
 * @param isOwn selects Reeve's entries by name
 */
export function makeDataPrivate(directory: string, isOwn: (name: string) => boolean): void {
  const names = readdirSync(directory);
  const own = names.filter(isOwn);
  for (const name of own) makePrivate(join(directory, name));
  if (own.length === names.length) makePrivate(realpathSync(directory));
}

/**
 * A directory changes after its contents, so that the next start finishes an interrupted repair, and does not search a
 * directory that is private. Links, the files of other users and directories such as /tmp stay as they are.
 */
function makePrivate(path: string): void {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (found === undefined || found.uid !== process.geteuid?.() || (found.mode & OTHERS) === 0) return;
  if (!(found.isFile() || found.isDirectory()) || (found.mode & STICKY) !== 0) return;
  try {
    if (found.isDirectory()) for (const name of readdirSync(path)) makePrivate(join(path, name));
    const descriptor = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW);
    try {
      fchmodSync(descriptor, found.mode & 0o700);
    } finally {
      closeSync(descriptor);
    }
  } catch (error) {
    // The entry has been deleted meanwhile, or the options of its mount decide the mode, as with SMB.
    ignoreCodes('ENOENT', 'EPERM', 'ENOTSUP', 'EROFS')(error);
  }
}
