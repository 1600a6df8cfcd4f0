// Fails on dead links and anchors in the documentation, on dead source paths in it, and on source that cites a missing page.
// A link must also work in the npm package, which has no source and no tests.
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { anchorsIn, type DeadPath, deadLinks, deadPaths } from './map-paths.ts';
import { listPages, listSources, read, root } from './source-files.ts';

const exists = (path: string) => existsSync(join(root, path));

const { files } = JSON.parse(read('package.json') ?? '') as { readonly files: readonly string[] };
const published = [...files, 'README.md', 'LICENSE', 'package.json'];

let count = 0;
function report(file: string, dead: readonly DeadPath[], problem = 'no such path'): void {
  for (const { path, line } of dead) process.stdout.write(`${file}:${line}  ${problem}: ${path}\n`);
  count += dead.length;
}

function resolves(page: string, link: string): boolean {
  const [file = '', anchor] = link.split('#');
  const target = file === '' ? page : join(dirname(page), file);
  return exists(target) && (anchor === undefined || anchorsIn(read(target) ?? '').has(anchor));
}

function isPublished(path: string): boolean {
  const isBelow = (entry: string) => path === entry || path.startsWith(`${entry}/`);
  return published.some(isBelow) && !published.some((entry) => entry.startsWith('!') && isBelow(entry.slice(1)));
}

/** The two indexes also lead readers of the repository to the pages for contributors. */
function worksInPackage(page: string, link: string): boolean {
  const target = link.startsWith('#') ? page : join(dirname(page), link.replace(/#.*/, ''));
  const isIndex = page === 'README.md' || page === 'docs/README.md';
  return !isPublished(page) || isPublished(target) || (isIndex && target.endsWith('.md'));
}

for (const page of listPages()) {
  const text = read(page) ?? '';
  report(
    page,
    deadLinks(text, (link) => resolves(page, link)),
  );
  report(
    page,
    deadLinks(text, (link) => worksInPackage(page, link)),
    'not in the npm package; write the path in backticks instead of a link',
  );
  // User guides name the reader's own files, which are not in the repository.
  if (/^(?:ARCHITECTURE|CONTRIBUTING|docs\/internals\/)/.test(page)) report(page, deadPaths(text, exists));
}
for (const { path, text } of listSources()) {
  for (const [index, line] of text.split('\n').entries()) {
    const missing = (line.match(/\bdocs\/[\w/.-]+\.md(?:#[\w-]+)?/g) ?? []).filter((link) => !resolves('.', link));
    report(
      path,
      missing.map((link) => ({ path: link, line: index + 1 })),
    );
  }
}
process.stdout.write(`map: ${count} dead paths\n`);
process.exitCode = count === 0 ? 0 : 1;
