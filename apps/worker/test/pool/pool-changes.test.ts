import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { eventually, temporaryDirectory } from '@reeve/testkit';
import { PoolHarness } from './pool-harness.ts';

/** Writes the module from which the handler imports its version. */
function write(directory: string, version: string): void {
  writeFileSync(join(directory, 'version.mjs'), `export const version = '${version}';\n`);
}

function project(): { directory: string; module: string } {
  const directory = temporaryDirectory();
  const module = join(directory, 'handlers.mjs');
  const waiting = 'while (until && !existsSync(until)) await new Promise((go) => setTimeout(go, 5));';
  writeFileSync(
    module,
    `import { existsSync } from 'node:fs';
import { version } from './version.mjs';
export const say = async ({ until }) => { ${waiting} return version; };
`,
  );
  write(directory, 'old');
  return { directory, module };
}

describe.each(['own', 'shared'] as const)('watched handler files with %s processes', (processes) => {
  test('new attempts use the new code while running ones keep the old', async () => {
    const { directory, module } = project();
    const harness = new PoolHarness({ slots: 3, modules: [module], processes, watch: 'files' });
    await harness.pool.start();
    const until = harness.file('go');
    const held = harness.handle('say', { until });
    expect(await harness.result(harness.handle('say'))).toBe('old');
    write(directory, 'newer');
    await eventually(async () => (await harness.result(harness.handle('say'))) === 'newer', {
      what: 'the new version',
    });
    for (let i = 0; i < 20; i += 1) expect(await harness.result(harness.handle('say'))).toBe('newer');
    writeFileSync(until, '');
    expect(await harness.result(held)).toBe('old');
  });
});

test('a new process that loads changed files retires the older processes', async () => {
  const { directory, module } = project();
  const harness = new PoolHarness({ slots: 2, modules: [module] });
  await harness.pool.start();
  write(directory, 'newer');
  const until = harness.file('go');
  const both = [harness.handle('say', { until }), harness.handle('say', { until })];
  await eventually(() => harness.pool.running === 2, { what: 'both run' });
  writeFileSync(until, '');
  for (const one of both) await harness.result(one);
  for (let i = 0; i < 20; i += 1) expect(await harness.result(harness.handle('say'))).toBe('newer');
});
