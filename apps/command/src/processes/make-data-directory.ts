import { chownSync, lchownSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { codeOf, messageOf } from '@reeve/base';
import { makeDataPrivate, PRIVATE_DIRECTORY, PRIVATE_FILE } from '@reeve/base/private-files';
import { isCoordinatorEntry } from '@reeve/storage';
import type { RunnerUser } from '@reeve/worker';
import { refusal } from '../cli-error.ts';

/** The files that Reeve keeps in a data directory. */
const OWN_FILES = [
  'log.*',
  'snapshot.*',
  'owner.*.sock',
  'owner.auth',
  'session.secret',
  'console-key',
  'history/',
  'agent/',
  'serve/',
];
const OTHER_ENTRIES = /^(console-key|history|agent|serve)$/;
const PROJECT_FILES = ['.git', 'package.json'];

/**
 * Creates or repairs the private data directory of `reeve up` or `reeve serve`, with a `.gitignore` that keeps its secrets out of git.
 *
 * @throws CliError `refused`
 */
export function makeDataDirectory(directory: string, owner?: RunnerUser): void {
  makeDirectory(directory, owner);
  try {
    // With `--data-dir .`, ignoring everything would hide the user's own files.
    const isProject = readdirSync(directory).some((name) => PROJECT_FILES.includes(name));
    const isOwn = (name: string) => isCoordinatorEntry(name) || OTHER_ENTRIES.test(name);
    makeDataPrivate(directory, (name) => isOwn(name) || (name === '.gitignore' && !isProject));
    const patterns = isProject ? OWN_FILES.map((name) => `/${name}`) : ['*'];
    createFile(join(directory, '.gitignore'), `# Reeve's data and secrets\n${patterns.join('\n')}\n`, owner);
  } catch {
    // The coordinator reports a directory that it cannot use, and can start on a full disk.
  }
}

/** Creates a missing directory for its owner alone. An existing one stays as it is. @throws CliError `refused` */
export function makeDirectory(directory: string, owner?: RunnerUser): void {
  try {
    mkdirSync(dirname(directory), { recursive: true });
    const isNew = mkdirSync(directory, PRIVATE_DIRECTORY) !== undefined;
    if (isNew && owner !== undefined) chownSync(directory, owner.uid, owner.gid);
  } catch (error) {
    throw refusal(
      `Cannot create ${directory}: ${messageOf(error)}`,
      'Check its permissions, or choose another directory.',
    );
  }
}

/** Writes a file that only its owner can read, unless it exists. */
export function createFile(file: string, text: string, owner?: RunnerUser): void {
  try {
    writeFileSync(file, text, { ...PRIVATE_FILE, flag: 'wx' });
    if (owner !== undefined) lchownSync(file, owner.uid, owner.gid);
  } catch (error) {
    if (codeOf(error) !== 'EEXIST') throw error;
  }
}
