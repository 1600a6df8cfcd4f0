import { existsSync, mkdirSync, statSync } from 'node:fs';
import { lchown, lstat, opendir } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { ignoreCodes } from '@reeve/base';
import type { RunnerUser } from '@reeve/worker';

type Owner = Pick<RunnerUser, 'uid' | 'gid'>;

/**
 * Creates a directory for a service, which may run as another user than the restore. Returns a function that gives the
 * restored files to that user.
 *
 * @param isRestored selects the entries of the directory that the restore writes
 * @param user default: the owner of the directory, or of the nearest one above it that exists
 */
export function prepareDirectory(
  directory: string,
  isRestored: (name: string) => boolean,
  user: Owner | undefined,
): () => Promise<void> {
  let existing = resolve(directory);
  while (!existsSync(existing)) existing = dirname(existing);
  const owner = process.getuid?.() === 0 ? (user ?? statSync(existing)) : undefined;
  mkdirSync(dirname(directory), { recursive: true });
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  return async () => {
    if (owner === undefined || owner.uid === 0) return;
    await give(directory, owner);
    for await (const { name } of await opendir(directory))
      if (isRestored(name)) await giveAll(join(directory, name), owner);
  };
}

async function giveAll(path: string, owner: Owner): Promise<void> {
  if ((await give(path, owner)) !== 'directory') return;
  for await (const { name } of await opendir(path)) await giveAll(join(path, name), owner);
}

/** Follows no link, because the other user could point one at a file of root. */
async function give(path: string, { uid, gid }: Owner): Promise<'directory' | undefined> {
  const found = await lstat(path).catch(ignoreCodes('ENOENT'));
  if (found?.uid === 0 && (found.isDirectory() || found.nlink === 1)) await lchown(path, uid, gid);
  return found?.isDirectory() === true ? 'directory' : undefined;
}
