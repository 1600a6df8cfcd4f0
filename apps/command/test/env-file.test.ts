import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { loadEnvFiles } from '../src/input/env-file.ts';

async function load(files: readonly (string | Buffer)[], env: NodeJS.ProcessEnv = {}): Promise<NodeJS.ProcessEnv> {
  const paths = files.map((contents) => {
    const path = join(temporaryDirectory(), '.env');
    writeFileSync(path, contents);
    return path;
  });
  await loadEnvFiles(paths, env);
  return env;
}

const TEXT = `URL=postgres://db/shop?ssl=true
# A comment

export NAME = Zoë  # another one
EMPTY=
HASH='a#b $HOME'
ESCAPED="one\\n\\"two\\""
KEY="first
second"`;

test.each([
  ['UTF-8', TEXT],
  ['a byte order mark and CRLF', `\uFEFF${TEXT.replaceAll('\n', '\r\n')}\r\n`],
  ['UTF-16', Buffer.from(`\uFEFF${TEXT}`, 'utf16le')],
])('loadEnvFiles() reads a file saved with %s', async (_form, contents) => {
  expect(await load([contents])).toEqual({
    URL: 'postgres://db/shop?ssl=true',
    NAME: 'Zoë',
    EMPTY: '',
    HASH: 'a#b $HOME',
    ESCAPED: 'one\n"two"',
    KEY: 'first\nsecond',
  });
});

test('loadEnvFiles() prefers the environment, then the last file', async () => {
  expect(await load(['A=1\nB=1\nC=1', 'A=2\nB=2'], { A: '' })).toEqual({ A: '', B: '2', C: '1' });
});

test.each(['hunter2', 'B: hunter2', 'B= "hunter2', "B='a'hunter2", '=hunter2'])(
  'loadEnvFiles() rejects %j with its line number, without quoting it',
  async (line) => {
    const loading = load([`A=1\n${line}\nC=3\n`]);
    await expect(loading).rejects.toThrow('line 2');
    await expect(loading).rejects.not.toThrow('hunter2');
  },
);

test('loadEnvFiles() expands references to the environment and to earlier lines', async () => {
  const files = ['HOST=file\nPORT=80', `LINK=https://\${HOST}:$PORT/a\nPRICE="\\$PORT costs $5"\nAGAIN=$PRICE`];
  expect(await load(files, { HOST: 'shop' })).toMatchObject({
    LINK: 'https://shop:80/a',
    PRICE: '$PORT costs $5',
    AGAIN: '$PORT costs $5',
  });
});

test.each(['pa$hunter2', `\${A:-hunter2}`, '$(hunter2)'])(
  'loadEnvFiles() refuses %s, without quoting it',
  async (value) => {
    const loading = load([`A=1\nB=${value}`]);
    await expect(loading).rejects.toThrow('The value of B');
    await expect(loading).rejects.not.toThrow('hunter2');
  },
);
