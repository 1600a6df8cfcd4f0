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
export type Workspace = { readonly dir: string; readonly kind: SourceFile['kind']; readonly src: string };

/** All packages, apps and the tools. A package is core when its tsconfig extends tsconfig.core.json. */
export function listPackages(): Workspace[] {
  const parents = ['packages/foundation', 'packages/coordination', 'packages/scheduling', 'packages/testing', 'apps'];
  const dirs = parents.filter((parent) => existsSync(join(root, parent))).flatMap((parent) => subdirectories(parent));
  return [...dirs.map(describePackage), { dir: 'tools', kind: 'shell', src: 'tools' }];
}

function subdirectories(parent: string): string[] {
  return readdirSync(join(root, parent), { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && existsSync(join(root, parent, entry.name, 'tsconfig.json')))
    .map((entry) => `${parent}/${entry.name}`);
}

function describePackage(dir: string): Workspace {
  const config = JSON.parse(readFileSync(join(root, dir, 'tsconfig.json'), 'utf8')) as { extends: string };
  return { dir, kind: config.extends.endsWith('tsconfig.core.json') ? 'core' : 'shell', src: `${dir}/src` };
}

/** The sources of a package, in order. */
export function listSources(workspace: Workspace): SourceFile[] {
  const nested = workspace.dir !== 'tools';
  if (!existsSync(join(root, workspace.src))) return [];
  return readdirSync(join(root, workspace.src), { recursive: nested, encoding: 'utf8' })
    .filter(
      (name) => name.endsWith('.ts') && !name.endsWith('.d.ts') && !/(^|[\\/])(dist|node_modules)[\\/]/.test(name),
    )
    .sort()
    .map((name) => `${workspace.src}/${name.replaceAll('\\', '/')}`)
    .map((path) => ({ path, kind: workspace.kind, text: readFileSync(join(root, path), 'utf8') }));
}

/** The text of a file by its path from the root; undefined when there is none. */
export function read(path: string): string | undefined {
  return existsSync(join(root, path)) ? readFileSync(join(root, path), 'utf8') : undefined;
}

/** The paths of all Markdown pages: those at the root, and the manual. */
export function listPages(): string[] {
  const manual = readdirSync(join(root, 'docs'), { encoding: 'utf8', recursive: true }).map((name) => `docs/${name}`);
  return [...readdirSync(root), ...manual].filter((path) => path.endsWith('.md')).sort();
}
