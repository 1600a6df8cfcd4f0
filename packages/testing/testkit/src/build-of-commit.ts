import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { type ReeveBuild, thisBuild } from './reeve-build.ts';
import { atTestEnd } from './test-end.ts';
import { TestProcess } from './test-process.ts';
import { TestkitError } from './testkit-error.ts';

const SHORT_NAME = 7;

/**
 * Builds a commit of this repository's own history. The build is kept in the user's cache, where the next call finds it.
 *
 * @param revision a commit, a tag or a branch
 * @throws TestkitError `history_missing` when this clone does not have it, `process_failed` when it cannot be built
 */
export async function buildOfCommit(revision: string): Promise<ReeveBuild> {
  const commit = await commitOf(revision);
  const cache = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'reeve', 'builds');
  const directory = join(cache, commit);
  if (!existsSync(directory)) await make(commit, directory, cache);
  return { name: commit.slice(0, SHORT_NAME), directory };
}

async function commitOf(revision: string): Promise<string> {
  const asked = new TestProcess(
    ['git', 'rev-parse', '--verify', '--quiet', '--end-of-options', `${revision}^{commit}`],
    {
      cwd: thisBuild.directory,
    },
  );
  const { code } = await asked.exited;
  if (code === 0) return asked.stdout.trim();
  const advice = 'Take a clone with its whole history: "git fetch --unshallow" completes a shallow one';
  throw new TestkitError({ code: 'history_missing' }, `the history here has no commit ${revision}. ${advice}`);
}

/** Makes it beside its place and moves it there when it is whole: nobody finds half a build. */
async function make(commit: string, directory: string, cache: string): Promise<void> {
  mkdirSync(cache, { recursive: true });
  const unfinished = mkdtempSync(join(cache, 'unfinished-'));
  const forget = atTestEnd(() => rmSync(unfinished, { recursive: true, force: true }));
  const archive = join(unfinished, 'source.tar');
  await run(['git', 'archive', '--format=tar', `--output=${archive}`, commit], thisBuild.directory);
  await run(['tar', '-xf', archive], unfinished);
  rmSync(archive);
  await run(['npx', '-y', packageManagerOf(unfinished), 'install', '--frozen-lockfile'], unfinished);
  await run(['npm', 'run', 'build'], unfinished);
  // Another run may have been faster: then its build stays, and ours goes with this test.
  if (existsSync(directory)) return;
  renameSync(unfinished, directory);
  forget();
}

/** `pnpm@1.2.3`, without the checksum behind it. */
function packageManagerOf(workspace: string): string {
  const { packageManager = 'pnpm' } = JSON.parse(readFileSync(join(workspace, 'package.json'), 'utf8')) as {
    packageManager?: string;
  };
  return packageManager.replace(/\+.*$/, '');
}

async function run(argv: readonly string[], cwd: string): Promise<void> {
  const running = new TestProcess(argv, { cwd, env: { CI: '1', DO_NOT_TRACK: '1' } });
  const { code } = await running.exited;
  if (code === 0) return;
  const said = `${running.stdout}\n${running.stderr}`.slice(-4_000);
  throw new TestkitError({ code: 'process_failed' }, `${argv.join(' ')} ended with ${code} in ${cwd}\n${said}`);
}
