import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { SourceFile } from './style-rules.ts';

/** The root of the repository. */
export const root = rootAbove(fileURLToPath(import.meta.url));

function rootAbove(path: string): string {
  const dir = dirname(path);
  return existsSync(join(dir, 'pnpm-workspace.yaml')) ? dir : rootAbove(dir);
}

/** A package, an app or the tools; `src` is where its sources are. */
export type Room = { readonly dir: string; readonly kind: SourceFile['kind']; readonly src: string };

/** Every package and app, and this folder; a package is core when its tsconfig extends the core one. */
export function rooms(): Room[] {
  const parents = ['packages/foundation', 'packages/coordination', 'packages/scheduling', 'packages/testing', 'apps'];
  const dirs = parents.filter((parent) => existsSync(join(root, parent))).flatMap((parent) => subfolders(parent));
  return [...dirs.map(room), { dir: 'tools', kind: 'shell', src: 'tools' }];
}

function subfolders(parent: string): string[] {
  return readdirSync(join(root, parent), { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && existsSync(join(root, parent, entry.name, 'tsconfig.json')))
    .map((entry) => `${parent}/${entry.name}`);
}

function room(dir: string): Room {
  const config = JSON.parse(readFileSync(join(root, dir, 'tsconfig.json'), 'utf8')) as { extends: string };
  return { dir, kind: config.extends.endsWith('tsconfig.core.json') ? 'core' : 'shell', src: `${dir}/src` };
}

/** The sources of a package, in order. */
export function sources(room: Room): SourceFile[] {
  const nested = room.dir !== 'tools';
  if (!existsSync(join(root, room.src))) return [];
  return readdirSync(join(root, room.src), { recursive: nested, encoding: 'utf8' })
    .filter(
      (name) => name.endsWith('.ts') && !name.endsWith('.d.ts') && !/(^|[\\/])(dist|node_modules)[\\/]/.test(name),
    )
    .sort()
    .map((name) => `${room.src}/${name.replaceAll('\\', '/')}`)
    .map((path) => ({ path, kind: room.kind, text: readFileSync(join(root, path), 'utf8') }));
}

/** The tests of a package, and the folder of all tests that need several. */
export function tests(): SourceFile[] {
  const dirs = [...rooms().map(({ dir }) => `${dir}/test`), 'test'];
  return dirs.flatMap((src) => sources({ dir: src, kind: 'test', src }));
}

/** The text of a file by its path from the root; undefined when there is none. */
export function read(path: string): string | undefined {
  return existsSync(join(root, path)) ? readFileSync(join(root, path), 'utf8') : undefined;
}
