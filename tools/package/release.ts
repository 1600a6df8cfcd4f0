// Makes a release: checks everything, then builds and packs it into release/. It publishes nothing.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './entries.ts';
import { pack } from './pack.ts';
import { PackageError } from './package-error.ts';

/** The steps of a release, in order. `REEVE_SEED` repeats a run of the long test, so CI keeps its fixed seed. */
const CHECKS = [
  ['env', '-u', 'REEVE_SEED', 'bash', '.ci/run'],
  ['npm', 'run', 'test:long'],
  ['npm', 'run', 'build'],
] as const;

function output(command: string, ...argv: readonly string[]): string {
  const { stdout, status } = spawnSync(command, argv, { cwd: ROOT, encoding: 'utf8' });
  if (status !== 0) throw new PackageError(`${[command, ...argv].join(' ')} fails`);
  return stdout.trim();
}

const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { readonly version: string };
if (output('git', 'status', '--porcelain') !== '') throw new PackageError('commit what has changed, or discard it');
if (output('git', 'tag', '--list', `v${version}`) !== '') {
  throw new PackageError(
    `${version} is released: raise "version" in package.json and pyproject.toml, and say in CHANGELOG.md what is new`,
  );
}
for (const [command, ...argv] of CHECKS) {
  const { status } = spawnSync(command, argv, { cwd: ROOT, stdio: 'inherit' });
  if (status !== 0) throw new PackageError(`no release: ${[command, ...argv].join(' ')} fails`);
}
const folder = join(ROOT, 'release');
mkdirSync(folder, { recursive: true });
const tarball = pack(folder);
const digest = createHash('sha256').update(readFileSync(tarball)).digest('hex');
process.stdout.write(`
${tarball}
sha256 ${digest}

Nothing is published. When you want to:
  git tag v${version} && git push origin v${version}
  npm publish ${tarball}
`);
