import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { SourceFile } from './style-rules.ts';

/** The root of the repository. */
export const root = rootAbove(fileURLToPath(import.meta.url));

function rootAbove(path: string): string {
  const dir = dirname(path);
  return existsSync(join(dir, 'pnpm-workspace.yaml')) ? dir : rootAbove(dir);
}

/** The sources of all packages and apps, and the checks in tools. A package is core when it extends tsconfig.core.json. */
export function listSources(): SourceFile[] {
  const find = (pattern: string) => globSync(pattern, { cwd: root, exclude: ['**/*.d.ts'] }).sort();
  const readAll = (pattern: string, kind: SourceFile['kind']) =>
    find(pattern).map((path) => ({ path, kind, text: readFileSync(join(root, path), 'utf8') }));
  const sources = [...find('packages/*/*/tsconfig.json'), ...find('apps/*/tsconfig.json')].flatMap((path) => {
    const config = JSON.parse(readFileSync(join(root, path), 'utf8')) as { extends: string };
    return readAll(`${dirname(path)}/src/**/*.ts`, config.extends.endsWith('tsconfig.core.json') ? 'core' : 'shell');
  });
  return [...sources, ...readAll('tools/*.ts', 'shell')];
}

/** The text of a file by its path from the root; undefined when there is none. */
export function read(path: string): string | undefined {
  return existsSync(join(root, path)) ? readFileSync(join(root, path), 'utf8') : undefined;
}

/** The paths of all Markdown pages: those at the root, and the manual. */
export function listPages(): string[] {
  return globSync(['*.md', 'docs/**/*.md'], { cwd: root }).sort();
}
