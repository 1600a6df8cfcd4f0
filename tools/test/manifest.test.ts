import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from '@jest/globals';

const root = fileURLToPath(new URL('../..', import.meta.url));

interface Manifest {
  readonly version: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

const read = (path: string): Manifest => JSON.parse(readFileSync(join(root, path), 'utf8')) as Manifest;
const published = read('package.json');

// An install from git builds the package with only the root's dependencies.
test('the root declares each library that a package of the product needs, in the same version', () => {
  const needed = ['packages/foundation', 'packages/coordination', 'packages/scheduling', 'apps']
    .flatMap((folder) => readdirSync(join(root, folder)).map((name) => `${folder}/${name}/package.json`))
    .filter((path) => !/testkit|simulator/.test(path))
    .flatMap((path) => Object.entries(read(path).dependencies ?? {}))
    .filter(([name]) => !name.startsWith('@reeve/'));
  const declared = Object.entries({ ...published.devDependencies, ...published.dependencies });
  const lowest = Object.fromEntries(declared.map(([name, range]) => [name, range.replace('^', '')]));
  expect(needed.length).toBeGreaterThan(10);
  expect(lowest).toMatchObject(Object.fromEntries(needed));
});

test('the changelog begins with the version of the package', () => {
  const [version] = /(?<=^## )\d+\.\d+\.\d+/m.exec(readFileSync(join(root, 'CHANGELOG.md'), 'utf8')) ?? [];
  expect(version).toBe(published.version);
});
