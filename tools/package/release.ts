// Makes a release: checks everything, then builds and packs it into release/. It publishes nothing.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createRunner, print } from '../long-test/processes.ts';
import { formatResults } from '../long-test/run-stages.ts';
import { chooseSeed, RUNS_DEFAULT } from '../long-test/settings.ts';
import { listStages } from '../long-test/stages.ts';
import { ROOT } from './entries.ts';
import { pack } from './pack.ts';
import { PackageError } from './package-error.ts';
import { formatSkipped, type Progress, resume, runChecks } from './release-checks.ts';

const FOLDER = join(ROOT, 'release');
const PROGRESS = join(FOLDER, 'checks.json');

function output(command: string, ...argv: readonly string[]): string {
  const { stdout, status } = spawnSync(command, argv, { cwd: ROOT, encoding: 'utf8' });
  if (status !== 0) throw new PackageError(`${[command, ...argv].join(' ')} fails`);
  return stdout.trim();
}

function readCommit(): string {
  if (output('git', 'status', '--porcelain') !== '') throw new PackageError('commit what has changed, or discard it');
  return output('git', 'rev-parse', 'HEAD');
}

function readProgress(commit: string): Progress {
  const saved = existsSync(PROGRESS) ? (JSON.parse(readFileSync(PROGRESS, 'utf8')) as Progress) : undefined;
  const seed = chooseSeed(saved?.commit === commit ? saved.seed : undefined);
  return resume({ commit, node: process.version, seed }, saved);
}

function save(progress: Progress): void {
  if (readCommit() !== progress.commit) throw new PackageError('no release: the commit changed during the checks');
  mkdirSync(FOLDER, { recursive: true });
  writeFileSync(`${PROGRESS}.new`, JSON.stringify(progress, undefined, 2));
  renameSync(`${PROGRESS}.new`, PROGRESS);
}

const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { readonly version: string };
if (output('git', 'tag', '--list', `v${version}`) !== '') {
  throw new PackageError(
    `${version} is released: raise "version" in package.json and pyproject.toml, and say in CHANGELOG.md what is new`,
  );
}
const progress = readProgress(readCommit());
const { seed } = progress;
print(`Seed: ${seed}`);
if (progress.results.length > 0) print(`Continuing after:\n${formatResults(progress.results)}`);
save(progress);
const longTest = listStages({ seed, runs: RUNS_DEFAULT });
const { results, hasPassed } = await runChecks(longTest, progress, { ...createRunner(seed), save });
print(`\n${formatResults(results)}\nSeed: ${seed}`);
if (!hasPassed) throw new PackageError(`no release: the stage "${results.at(-1)?.name}" failed`);
const tarball = pack(FOLDER);
const digest = createHash('sha256').update(readFileSync(tarball)).digest('hex');
process.stdout.write(`
${tarball}
sha256 ${digest}

${formatSkipped(results)}

Nothing is published. When you want to:
  git tag v${version} && git push origin v${version}
  npm publish ${tarball}
`);
