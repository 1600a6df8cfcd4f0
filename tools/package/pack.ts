import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { ROOT } from './entries.ts';
import { PackageError } from './package-error.ts';

/** Fields that only a checkout needs. npm would ask users to allow the scripts. */
const OF_THE_CHECKOUT = ['scripts', 'devDependencies', 'packageManager'];

/** Packs the build into this directory and returns the path of the tarball. */
export function pack(folder: string): string {
  const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as Manifest;
  const published = Object.fromEntries(Object.entries(manifest).filter(([name]) => !OF_THE_CHECKOUT.includes(name)));
  const stage = mkdtempSync(join(tmpdir(), 'reeve-release-'));
  try {
    for (const name of [...manifest.files.filter((file) => !file.startsWith('!')), 'README.md', 'LICENSE']) {
      cpSync(join(ROOT, name), join(stage, name), { recursive: true });
    }
    writeFileSync(join(stage, 'package.json'), `${JSON.stringify(published, null, 2)}\n`);
    const npm = spawnSync('npm', ['pack', '--pack-destination', resolve(folder)], { cwd: stage, encoding: 'utf8' });
    if (npm.status !== 0) throw new PackageError(`npm cannot pack the release: ${npm.stderr}`);
    return join(resolve(folder), npm.stdout.trim());
  } finally {
    rmSync(stage, { recursive: true, force: true });
  }
}

interface Manifest {
  readonly files: readonly string[];
}
