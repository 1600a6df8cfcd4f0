import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import type { Metafile } from 'esbuild';
import { OUT, ROOT } from './entries.ts';
import { PackageError } from './package-error.ts';

/** Bundles the console's pages and returns the metafile. */
export function bundlePages(): Metafile {
  const report = `${OUT}/pages.json`;
  const argv = [`${ROOT}/apps/console-web/build.mjs`, `${OUT}/pages`, report];
  const { status } = spawnSync(process.execPath, argv, { cwd: ROOT, stdio: 'inherit' });
  if (status !== 0) throw new PackageError('the pages of the console cannot be built');
  const metafile = JSON.parse(readFileSync(report, 'utf8')) as Metafile;
  rmSync(report);
  return metafile;
}
