import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, jest, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { pack } from '../../tools/package/pack.ts';
import { INSTALL_MS_MAX, Installation, ROOT } from './installation.ts';

jest.setTimeout(INSTALL_MS_MAX);

const npm = ['npm', 'install', '--prefer-offline', '--no-audit', '--no-fund'];
const pnpm = ['npx', '-y', 'pnpm@12.32.0', 'add', '--prefer-offline'];

async function sayHello(user: Installation): Promise<string> {
  await user.up();
  return await user.succeed('npx', 'reeve', 'submit', '--wait', '--', 'echo', 'hello');
}

test('pnpm installs a packed release', async () => {
  const user = new Installation();
  await user.succeed(...pnpm, pack(temporaryDirectory()));
  expect(await sayHello(user)).toContain('hello');
});

test('the demo runs from a packed release', async () => {
  const user = new Installation();
  await user.succeed(...npm, pack(temporaryDirectory()));
  expect(await user.succeed('npx', 'reeve', 'demo')).toContain('No task was lost, and none finished twice.');
});

/** Returns a git URL for the checkout's HEAD. */
async function repository(): Promise<string> {
  const head = await new Installation().succeed('git', '-C', ROOT, 'rev-parse', 'HEAD');
  return `git+${pathToFileURL(ROOT.replace(/\/$/, '')).href}#${head.trim()}`;
}

describe('from a git URL', () => {
  test('npm installs and builds it', async () => {
    const user = new Installation();
    await user.succeed(...npm, await repository());
    expect(await sayHello(user)).toContain('hello');
  });

  test('pnpm installs it when its build script is allowed', async () => {
    const user = new Installation();
    const url = await repository();
    const refused = await user.run(...pnpm, url);
    expect(refused.code).not.toBe(0);
    // pnpm's error shows the entry that allows the build.
    const allowed = /"(reeve@[^"]+)": true/.exec(refused.stdout + refused.stderr)?.[1] ?? '';
    user.write('pnpm-workspace.yaml', `allowBuilds:\n  "${allowed}": true\n`);
    await user.succeed(...pnpm, url);
    expect(await sayHello(user)).toContain('hello');
  });

  test('with install scripts disabled, the first command explains how to build it', async () => {
    const user = new Installation();
    await user.succeed(...npm, '--ignore-scripts', await repository());
    const { code, stderr } = await user.run('npx', 'reeve', 'up');
    expect(code).toBe(1);
    expect(stderr).toContain('npm install --ignore-scripts=false');
  });
});

test('an installation that was not built explains how to build it', async () => {
  const user = new Installation();
  for (const name of ['bin', 'package.json']) cpSync(join(ROOT, name), join(user.directory, name), { recursive: true });
  const stderr = expect.stringContaining('npm install --ignore-scripts=false');
  expect(await user.run('node', 'bin/reeve.js', 'up')).toMatchObject({ code: 1, stderr });
});
