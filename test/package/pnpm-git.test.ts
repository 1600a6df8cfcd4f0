import { expect, jest, test } from '@jest/globals';
import { findGitUrl, INSTALL_MS_MAX, Installation, PNPM_ADD } from './installation.ts';

jest.setTimeout(INSTALL_MS_MAX);

test('pnpm installs from a git URL when its build script is allowed', async () => {
  const user = new Installation();
  const url = await findGitUrl();
  const refused = await user.run(...PNPM_ADD, url);
  expect(refused.code).not.toBe(0);
  // pnpm's error shows the entry that allows the build.
  const allowed = /"(reeve@[^"]+)": true/.exec(refused.stdout + refused.stderr)?.[1] ?? '';
  user.write('pnpm-workspace.yaml', `allowBuilds:\n  "${allowed}": true\n`);
  await user.succeed(...PNPM_ADD, url);
  expect(await user.sayHello()).toContain('hello');
});
