import { expect, test } from '@jest/globals';
import { type RawSettings, resolveSettings } from '@reeve/command/settings';
import { buildProgram } from '../../src/build-program.ts';

/** Resolves the settings of a command line. */
async function settingsBy(line: string, env: Readonly<Record<string, string>> = {}) {
  let raw: RawSettings | undefined;
  const act = async (command: { optsWithGlobals(): RawSettings }) => {
    raw = command.optsWithGlobals();
  };
  const { program, own } = await buildProgram(line.split(' '), { act, version: '1.2.3' });
  await program.parseAsync([...own], { from: 'user' });
  return resolveSettings(raw ?? {}, env);
}

test.each([
  ['status', 'default'],
  ['-n images status', 'images'],
  ['-nimages status', 'images'],
  ['--json -n images tasks list', 'images'],
  ['status -n images', 'images'],
  ['tasks get -n images 01a1f9d8-ea13-7650-9fc1-40191144f53a', 'images'],
  ['tasks list --namespace images', 'images'],
  ['tasks list --namespace=images -n 5', 'images'],
  ['tasks list -n 5', 'default'],
  ['-n images tasks list -n 5', 'images'],
])('"%s" selects namespace %s', async (line, namespace) => {
  expect((await settingsBy(line)).place.namespace).toBe(namespace);
});

test('the root and the namespace can come from the environment', async () => {
  const env = { REEVE_ROOT: '/shop', REEVE_NAMESPACE: 'images' };
  expect((await settingsBy('status', env)).root).toBe('/shop/namespaces/images');
  expect((await settingsBy('-n default status', env)).root).toBe('/shop');
  expect((await settingsBy('status', { ...env, REEVE_NAMESPACE: '' })).root).toBe('/shop');
});

test('an invalid namespace name is rejected with the naming rule', async () => {
  await expect(settingsBy('-n a/b status')).rejects.toMatchObject({
    code: 'usage',
    facts: { advice: expect.stringContaining('letters') },
  });
});
