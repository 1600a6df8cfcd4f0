import { chmodSync, lstatSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { makePrivateDirectory } from '../src/system/private-files.ts';

const isOwn = (name: string) => name.startsWith('own');
let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'reeve-private-'));
});
afterEach(() => rmSync(root, { recursive: true }));

/** A name that ends with a slash is a directory. */
function create(modes: Readonly<Record<string, number>>): void {
  for (const [name, mode] of Object.entries(modes)) {
    if (name.endsWith('/')) mkdirSync(join(root, name));
    else writeFileSync(join(root, name), '');
    chmodSync(join(root, name), mode);
  }
}

function readModes(): Record<string, string> {
  const found = readdirSync(root, { recursive: true, withFileTypes: true }).filter((one) => !one.isSymbolicLink());
  const paths = found.map(({ parentPath, name }) => join(parentPath, name));
  return Object.fromEntries(
    paths.map((path) => [path.slice(root.length + 1), (lstatSync(path).mode & 0o7777).toString(8)]),
  );
}

test('makePrivateDirectory() creates a directory for its owner alone', () => {
  makePrivateDirectory(join(root, 'a/data'), isOwn);
  expect(readModes()['a/data']).toBe('700');
});

test('makePrivateDirectory() repairs a directory and all below it, keeps programs executable, and follows no link', () => {
  create({ 'data/': 0o755, 'data/own': 0o644, 'data/own2/': 0o775, 'data/own2/run': 0o755, outside: 0o644 });
  symlinkSync(join(root, 'outside'), join(root, 'data/own2/link'));
  makePrivateDirectory(join(root, 'data'), isOwn);
  expect(readModes()).toEqual({
    data: '700',
    'data/own': '600',
    'data/own2': '700',
    'data/own2/run': '700',
    outside: '644',
  });
});

test("makePrivateDirectory() changes only Reeve's entries in a directory with other uses", () => {
  create({ 'project/': 0o755, 'project/own': 0o644, 'project/handlers.js': 0o644, 'tmp/': 0o1777 });
  for (const name of ['project', 'tmp']) makePrivateDirectory(join(root, name), isOwn);
  expect(readModes()).toEqual({ project: '755', 'project/own': '600', 'project/handlers.js': '644', tmp: '1777' });
});
