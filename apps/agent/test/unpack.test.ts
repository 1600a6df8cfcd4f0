import { existsSync, lstatSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { unpack } from '../src/unpack.ts';
import { type Entry, writeArchive } from './archive.ts';

const LIMITS = { bytesMax: 100, entriesMax: 3 };

async function unpacked(archive: string): Promise<{ readonly parent: string; readonly folder: string }> {
  const parent = temporaryDirectory();
  const folder = join(parent, 'release');
  await unpack(archive, folder, LIMITS);
  return { parent, folder };
}

test('unpack() keeps a release from other users, and its programs executable', async () => {
  const entries = [
    { path: 'bin/run', text: 'x', mode: 0o755 },
    { path: 'data', text: 'x', mode: 0o666 },
  ];
  const { folder } = await unpacked(writeArchive(entries));
  const modes = ['.', 'bin', 'bin/run', 'data'].map((path) => lstatSync(join(folder, path)).mode & 0o777);
  expect(modes).toEqual([0o700, 0o700, 0o700, 0o600]);
});

describe('unpack() rejects an archive with', () => {
  const good: Entry = { path: 'good.js', text: 'good' };
  test.each<[string, readonly Entry[], RegExp]>([
    ['a file with an absolute path', [{ path: '/tmp/reeve-escaped', text: 'x' }], /"\/tmp\/reeve-escaped" is outside/],
    ['a file outside the root', [{ path: '../escaped', text: 'x' }], /"\.\.\/escaped" is outside/],
    ['a file outside the root, through a subdirectory', [{ path: 'a/../../escaped', text: 'x' }], /is outside/],
    [
      'a link with an absolute target',
      [{ path: 'a', type: 'SymbolicLink', linkpath: '/etc' }],
      /"a" links to a path outside/,
    ],
    [
      'a link to a path outside the root',
      [{ path: 'a/b', type: 'SymbolicLink', linkpath: '../../up' }],
      /links to a path outside/,
    ],
    [
      'a hard link to a path outside the root',
      [{ path: 'a/b', type: 'Link', linkpath: '../up' }],
      /links to a path outside/,
    ],
    [
      'a device',
      [{ path: 'null', type: 'CharacterDevice', devmaj: 1, devmin: 3 }],
      /"null" is not a file, directory or link/,
    ],
    ['a pipe', [{ path: 'pipe', type: 'FIFO' }], /"pipe" is not a file, directory or link/],
    [
      'a file that is written through a link',
      [
        { path: 'sub', type: 'Directory' },
        { path: 'a', type: 'SymbolicLink', linkpath: 'sub' },
        { path: 'a/b', text: 'x' },
      ],
      /symbolic link/,
    ],
    ['too many files', ['a', 'b', 'c', 'd'].map((path) => ({ path })), /more than 3 files/],
    [
      'too many bytes',
      [
        { path: 'a', text: 'x'.repeat(60) },
        { path: 'b', text: 'x'.repeat(60) },
      ],
      /more than 100 bytes/,
    ],
  ])('%s', async (_, entries, reason) => {
    const parent = temporaryDirectory();
    const archive = writeArchive(entries.length > 2 ? entries : [good, ...entries]);
    await expect(unpack(archive, join(parent, 'release'), LIMITS)).rejects.toThrow(reason);
    expect(readdirSync(parent)).toEqual([]);
    expect(existsSync('/tmp/reeve-escaped')).toBe(false);
  });
});

test.each<[string, (file: string) => void]>([
  ['is not an archive', (file) => writeFileSync(file, 'const good = 1;\n')],
  ['is empty', (file) => writeFileSync(file, '')],
  ['is truncated', (file) => writeFileSync(file, readFileSync(file).subarray(0, 40))],
])('unpack() leaves nothing behind for a file that %s', async (_, damage) => {
  const archive = writeArchive([{ path: 'good.js', text: 'good'.repeat(20) }]);
  damage(archive);
  const parent = temporaryDirectory();
  await expect(unpack(archive, join(parent, 'release'), LIMITS)).rejects.toThrow();
  expect(readdirSync(parent)).toEqual([]);
});

test('unpack() extracts files, directories and internal links as the current user', async () => {
  const { folder } = await unpacked(
    writeArchive([
      { path: './lib/größe.js', text: 'good', uid: 12_345, gid: 12_345 },
      { path: 'lib/link.js', type: 'SymbolicLink', linkpath: '../lib/größe.js' },
      { path: 'hard.js', type: 'Link', linkpath: 'lib/größe.js' },
    ]),
  );
  for (const file of ['lib/größe.js', 'lib/link.js', 'hard.js']) {
    expect(readFileSync(join(folder, file), 'utf8')).toBe('good');
  }
  expect(lstatSync(join(folder, 'hard.js')).uid).toBe(process.getuid?.());
});
