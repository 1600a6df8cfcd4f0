import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { TestProcess } from '@reeve/testkit';
import { deadLinks } from '../../tools/map-paths.ts';
import { ROOT } from './installation.ts';

let files: readonly string[] = [];

beforeAll(async () => {
  const npm = new TestProcess(['npm', 'pack', '--dry-run', '--json', '--ignore-scripts'], { cwd: ROOT });
  expect(await npm.exited).toMatchObject({ code: 0 });
  const [packed] = JSON.parse(npm.stdout) as [{ files: { path: string }[] }];
  files = packed.files.map(({ path }) => path);
}, 120_000);

test('the package has the manual, llms.txt and the examples', () => {
  expect(files).toEqual(expect.arrayContaining(['docs/README.md', 'llms.txt', 'examples/saas/src/onboarding.ts']));
});

test('the package has nothing that running an example leaves behind', () => {
  expect(files.filter((path) => /^examples\/.*\/(node_modules\/|(reeve-)?data\/|package-lock)/.test(path))).toEqual([]);
});

test('every relative link in the package leads to a file of the package', () => {
  const pages = files.filter((path) => path.endsWith('.md') || path === 'llms.txt');
  const dead = pages.flatMap((page) => {
    const isPacked = (link: string) =>
      link.startsWith('#') || files.includes(posix.join(posix.dirname(page), link.replace(/#.*/, '')));
    const links = deadLinks(readFileSync(join(ROOT, page), 'utf8'), isPacked);
    return links.map(({ path, line }) => `${page}:${line} ${path}`);
  });
  expect(dead).toEqual([]);
});
