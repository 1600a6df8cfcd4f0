import { mkdir, stat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { codeOf } from '@reeve/base';
import { PRIVATE_DIRECTORY } from '@reeve/base/private-files';

/**
 * Creates a directory for its owner alone, and its missing ancestors. Node's `recursive` option loops forever if `mkdir`
 * returns ENOENT under an existing directory, as in /proc.
 */
export async function makeDirectory(directory: string): Promise<void> {
  const missing: string[] = [];
  for (let at = resolve(directory); await isMissing(at); at = dirname(at)) {
    missing.push(at);
    if (at === dirname(at)) break;
  }
  const [own] = missing;
  for (const level of missing.reverse()) await makeLevel(level, level === own ? PRIVATE_DIRECTORY.mode : undefined);
}

async function isMissing(path: string): Promise<boolean> {
  try {
    await stat(path);
    return false;
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return true;
    throw error;
  }
}

async function makeLevel(path: string, mode: number | undefined): Promise<void> {
  try {
    await mkdir(path, mode);
  } catch (error) {
    // Another process may have created it.
    if (codeOf(error) !== 'EEXIST') throw error;
  }
}
