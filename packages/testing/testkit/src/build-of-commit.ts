import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { type ReeveBuild, thisBuild } from './reeve-build.ts';
import { atTestEnd } from './test-end.ts';
import { TestProcess } from './test-process.ts';
import { TestkitError } from './testkit-error.ts';

const SHORT_HASH_LENGTH = 7;

/**
 * Builds a commit from this repository's history, and caches the build in the user's cache directory.
 *
 * @param revision a commit, a tag or a branch
 * @throws TestkitError `history_missing` if this clone lacks the revision, `process_failed` if the build fails
 */
export async function buildOfCommit(revision: string): Promise<ReeveBuild> {
  const commit = await resolveCommit(revision);
  const cache = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'reeve', 'builds');
  const directory = join(cache, commit);
  if (!existsSync(directory)) await buildIntoCache(commit, directory, cache);
  return { name: commit.slice(0, SHORT_HASH_LENGTH), directory };
}

async function resolveCommit(revision: string): Promise<string> {
  const git = new TestProcess(['git', 'rev-parse', '--verify', '--quiet', '--end-of-options', `${revision}^{commit}`], {
    cwd: thisBuild.directory,
  });
  const { code } = await git.exited;
  if (code === 0) return git.stdout.trim();
  const advice = 'If the clone is shallow, run "git fetch --unshallow".';
  throw new TestkitError({ code: 'history_missing' }, `This clone has no commit ${revision}. ${advice}`);
}

/** Builds in a temporary directory and then renames it, so that the cache never holds a partial build. */
async function buildIntoCache(commit: string, directory: string, cache: string): Promise<void> {
  mkdirSync(cache, { recursive: true });
  const unfinished = mkdtempSync(join(cache, 'unfinished-'));
  const forget = atTestEnd(() => rmSync(unfinished, { recursive: true, force: true }));
  const archive = join(unfinished, 'source.tar');
  await run(['git', 'archive', '--format=tar', `--output=${archive}`, commit], thisBuild.directory);
  await run(['tar', '-xf', archive], unfinished);
  rmSync(archive);
  await run(['npx', '-y', readPackageManager(unfinished), 'install', '--frozen-lockfile'], unfinished);
  await run(['npm', 'run', 'build'], unfinished);
  // A concurrent run finished first. Keep its build; ours is deleted after the test.
  if (existsSync(directory)) return;
  renameSync(unfinished, directory);
  forget();
}

/** Returns the manifest's `packageManager` without its checksum, such as `pnpm@1.2.3`. */
function readPackageManager(workspace: string): string {
  const { packageManager = 'pnpm' } = JSON.parse(readFileSync(join(workspace, 'package.json'), 'utf8')) as {
    packageManager?: string;
  };
  return packageManager.replace(/\+.*$/, '');
}

async function run(argv: readonly string[], cwd: string): Promise<void> {
  const running = new TestProcess(argv, { cwd, env: { CI: '1', DO_NOT_TRACK: '1' } });
  const { code } = await running.exited;
  if (code === 0) return;
  const output = `${running.stdout}\n${running.stderr}`.slice(-4_000);
  throw new TestkitError({ code: 'process_failed' }, `${argv.join(' ')} exited with ${code} in ${cwd}\n${output}`);
}
