import { existsSync, statSync } from 'node:fs';
import { lchown, lstat, opendir } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { ignoreCodes } from '@reeve/base';

interface Owner {
  readonly uid: number;
  readonly gid: number;
}

/**
 * Lets root restore for a service that runs as another user. Call it before the restore, and its result afterwards.
 *
 * @param isRestored selects the entries of the directory that the restore writes
 * @param user default: the owner of the directory, or of the nearest one above it that exists
 */
export function planHandOver(
  directory: string,
  isRestored: (name: string) => boolean,
  user: Owner | undefined,
): () => Promise<void> {
  const missing: string[] = [];
  let existing = resolve(directory);
  for (; !existsSync(existing); existing = dirname(existing)) missing.push(existing);
  const owner = user ?? statSync(existing);
  return async () => {
    if (process.getuid?.() !== 0 || owner.uid === 0) return;
    for (const path of new Set([directory, ...missing])) await give(path, owner);
    for await (const { name } of (await opendir(directory).catch(ignoreCodes('ENOENT'))) ?? [])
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
