import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, jest, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { pack } from '../../tools/package/pack.ts';
import { findGitUrl, INSTALL_MS_MAX, Installation, PNPM_ADD, ROOT } from './installation.ts';

jest.setTimeout(INSTALL_MS_MAX);

const npm = ['npm', 'install', '--prefer-offline', '--no-audit', '--no-fund'];

test('pnpm installs a packed release', async () => {
  const user = new Installation();
  await user.succeed(...PNPM_ADD, pack(temporaryDirectory()));
  expect(await user.sayHello()).toContain('hello');
});

test('the demo runs from a packed release', async () => {
  const user = new Installation();
  await user.succeed(...npm, pack(temporaryDirectory()));
  expect(await user.succeed('npx', 'reeve', 'demo')).toContain('No task was lost, and none finished twice.');
});

describe('from a git URL', () => {
  test('npm installs and builds it', async () => {
    const user = new Installation();
    await user.succeed(...npm, await findGitUrl());
    expect(await user.sayHello()).toContain('hello');
  });

  test('with install scripts disabled, the first command explains how to build it', async () => {
    const user = new Installation();
    await user.succeed(...npm, '--ignore-scripts', await findGitUrl());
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
