import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { unpack } from '@reeve/agent/unpack';
import { atTestEnd, temporaryDirectory } from '@reeve/testkit';
import { packRelease } from '../src/fleets/pack.ts';
import { findLikelySecrets, listReleaseFiles } from '../src/fleets/release-files.ts';

/** Creates a directory with these files. A path that ends in a slash is a directory. */
function writeTree(paths: readonly string[], contents: Readonly<Record<string, string | Buffer>> = {}): string {
  const root = temporaryDirectory();
  for (const path of [...paths, ...Object.keys(contents)]) {
    mkdirSync(join(root, path.endsWith('/') ? path : dirname(path)), { recursive: true });
    if (!path.endsWith('/')) writeFileSync(join(root, path), contents[path] ?? path);
  }
  return root;
}

async function pack(directory: string, allowSecrets: readonly string[] = []) {
  const release = await packRelease(directory, [], allowSecrets);
  atTestEnd(release.remove);
  return release;
}

const listTree = (root: string) => readdirSync(root, { recursive: true }).toSorted();

describe('packRelease()', () => {
  test('keeps empty directories and names that tar treats specially', async () => {
    const names = ['@types/a.d.ts', '@a', '@empty/', 'tmp/', 'a/b/c/', '-rf', 'c:d', '\\e', '...', '..a', 'ü ß', '#1'];
    const source = writeTree([...names, `${'long/'.repeat(60)}file`]);
    const target = join(temporaryDirectory(), 'release');
    await unpack((await pack(source)).file, target);
    expect(listTree(target)).toEqual(listTree(source));
  });

  test('reports the size, likely secrets and skipped special files', async () => {
    const source = writeTree(['.env', '.git/HEAD', '.git/config', 'a.js']);
    execFileSync('mkfifo', [join(source, 'pipe')]);
    expect(await pack(source, ['./.env', '.git/'])).toMatchObject({
      files: 4,
      unpackedBytes: 28,
      likelySecrets: ['.env', '.git'],
      skipped: ['pipe'],
    });
  });

  test('refuses the likely secrets of a directory or an archive, unless they are allowed or ignored', async () => {
    const source = writeTree(['.env', 'certs/ca.pem', 'certs/own.key', 'a.js']);
    for (const place of [source, (await pack(source, ['*'])).file]) {
      const message = expect.stringMatching(/: \.env, certs\/own\.key$/);
      await expect(pack(place, ['*.pem'])).rejects.toMatchObject({ code: 'refused', message });
    }
    writeFileSync(join(source, '.reeveignore'), '.env\n*.key');
    expect(await pack(source, ['certs/ca.pem'])).toMatchObject({ files: 2, likelySecrets: ['certs/ca.pem'] });
  });

  test.each(['/etc/hostname', '../outside'])('rejects a link to %s, as the agents would', async (target) => {
    const source = writeTree(['a.js']);
    symlinkSync(target, join(source, 'link'));
    await expect(pack(source)).rejects.toMatchObject({ code: 'usage', message: expect.stringContaining('"link"') });
  });

  test('reads a package.json with a byte order mark', async () => {
    const source = writeTree([], { 'package.json': '\uFEFF{"engines": {"node": ">=22"}}' });
    expect((await pack(source)).needs).toMatchObject({ node: '>=22' });
  });
});

describe('.reeveignore', () => {
  const paths = ['.env', '.git/HEAD', '...', 'a.js', 'a.log', 'A.LOG', 'keep.log', 'sub/b.log', 'sub/c.js', 'tmp/x'];
  const rules = '.env\r\n# history\r\n.git/\r\n*.log\r\n!keep.log\r\n/tmp/*\r\n';

  test.each([
    ['UTF-8', Buffer.from(`\uFEFF${rules}`)],
    ['UTF-16', Buffer.from(`\uFEFF${rules}`, 'utf16le')],
  ])('follows gitignore syntax when saved as %s', (_, bytes) => {
    const source = writeTree(paths, { '.reeveignore': bytes, 'sub/.reeveignore': '!b.log\n/c.js\n' });
    expect(listReleaseFiles(source).entries).toEqual(['...', 'A.LOG', 'a.js', 'keep.log', 'sub/b.log', 'tmp/']);
  });
});

test('findLikelySecrets() matches credentials but not examples or dependencies', () => {
  const secrets = ['.env.local', 'config/prod.env', '.npmrc', 'certs/tls.key', 'id_ed25519', 'service-account.json'];
  const harmless = ['.env.example', 'env/a.js', 'id_ed25519.pub', 'node_modules/x/test.pem', '.gitignore', 'key.js'];
  expect(findLikelySecrets([...secrets, ...harmless])).toEqual(secrets);
});
