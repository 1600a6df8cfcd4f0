import { existsSync, globSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { OUT, ROOT } from './entries.ts';

const FOLDERS = ['packages/foundation', 'packages/coordination', 'packages/scheduling', 'apps'];

/**
 * The generated tsconfig for the compiler and the bundler: `tsconfig.package.json` plus the workspace's source paths.
 */
export const PROJECT = join(OUT, 'tsconfig.json');

/**
 * Maps each workspace export, such as `@reeve/sdk-core/handlers`, to its source. An install from git has no workspace links.
 */
export function workspaceSources(): Readonly<Record<string, string>> {
  const found = FOLDERS.flatMap((folder) => readdirSync(join(ROOT, folder)).map((name) => `${folder}/${name}`))
    .filter((folder) => existsSync(join(ROOT, folder, 'package.json')))
    .flatMap((folder) => exportsOf(folder));
  return Object.fromEntries(found);
}

export function writeProject(): void {
  const paths = Object.fromEntries(
    Object.entries(workspaceSources()).map(([name, source]) => [name, [`../${source}`]]),
  );
  mkdirSync(OUT, { recursive: true });
  writeFileSync(PROJECT, JSON.stringify({ extends: '../tsconfig.package.json', compilerOptions: { paths } }, null, 2));
}

function exportsOf(folder: string): readonly (readonly [string, string])[] {
  const { name, exports = {} } = JSON.parse(readFileSync(join(ROOT, folder, 'package.json'), 'utf8')) as Manifest;
  return Object.entries(exports).flatMap(([path, { source }]) => {
    if (source === undefined) return [];
    if (path !== './*') return [[join(name, path), join(folder, source)] as const];
    const files = globSync('**/*.ts', { cwd: join(ROOT, folder, 'src') });
    return files.map((file) => [join(name, file.replace(/\.ts$/, '')), join(folder, 'src', file)] as const);
  });
}

interface Manifest {
  readonly name: string;
  readonly exports?: Readonly<Record<string, { readonly source?: string }>>;
}
