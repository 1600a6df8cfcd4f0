import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from '@jest/globals';
import { startReeveCoordinator, TestProcess, temporaryDirectory, thisBuild } from '@reeve/testkit';
import { findProgramChunk, sourcesIn } from '../bundle.ts';
import { reeve } from '../fleet.ts';

const noteLoaded = fileURLToPath(new URL('../fixtures/note-loaded.mjs', import.meta.url));
/** Small files that the command definitions need. They import nothing else from their packages at run time. */
const STANDALONE = [
  'packages/scheduling/sdk-core/src/options/option-names.ts',
  'packages/scheduling/sdk-core/src/options/task-options.ts',
  'packages/coordination/client/src/session/retry-start.ts',
  'packages/coordination/client/src/auth/tls.ts',
];

/** Runs a command, and returns the packages whose code it loaded. */
async function runAndListPackages(words: readonly string[], variables: Readonly<Record<string, string>> = {}) {
  const LOADED = join(temporaryDirectory(), 'loaded');
  const env = { ...variables, LOADED, NODE_OPTIONS: `--import=${noteLoaded}` };
  const { code } = await new TestProcess(reeve(...words), { env }).exited;
  const urls = readFileSync(LOADED, 'utf8').trim().split('\n');
  const sources = urls.flatMap((url) => sourcesIn(fileURLToPath(url))).filter((source) => !STANDALONE.includes(source));
  const packages = sources.map((source) => /^(?:packages\/[^/]+|.*node_modules)\/([^/]+)/.exec(source)?.[1] ?? []);
  return { code, packages: [...new Set(packages.flat())] };
}

test('--version loads only the base package', async () => {
  expect(await runAndListPackages(['--version'])).toEqual({ code: 0, packages: ['base'] });
});

test('--help loads the command definitions, but no client, server or schema library', async () => {
  const { code, packages } = await runAndListPackages(['--help']);
  expect(code).toBe(0);
  expect(packages).toContain('commander');
  const large = [
    ...['client', 'server', 'sdk', 'sdk-core', 'operations', 'recipes', 'configuration', 'discovery'],
    ...['zod', 'pino', 'fastify', 'yaml'],
  ];
  expect(packages.filter((name) => large.includes(name))).toEqual([]);
});

test('the program is loaded from a few chunks', () => {
  expect(readFileSync(findProgramChunk(), 'utf8').match(/chunk-\w+\.js/g)?.length).toBeLessThan(15);
});

test('compiled code is cached for the owner of the installation, and not in the temporary directory', async () => {
  const TMPDIR = temporaryDirectory();
  await new TestProcess(reeve('status', '--help'), { env: { TMPDIR } }).exited;
  const cache = join(thisBuild.directory, 'dist/.cache');
  expect(statSync(cache).mode & 0o777).toBe(0o700);
  expect(readdirSync(cache, { recursive: true }).length).toBeGreaterThan(1);
  expect(readdirSync(TMPDIR)).toEqual([]);
});

test('task commands do not load the schedule code', async () => {
  const { address } = await startReeveCoordinator();
  const tasks = join(temporaryDirectory(), 'tasks.ndjson');
  writeFileSync(tasks, '{"argv": ["ls"]}\n');
  for (const line of ['submit -- ls', `submit --from ${tasks}`, 'status', 'tasks list']) {
    const { packages } = await runAndListPackages(line.split(' '), { REEVE_CONNECT: address });
    expect(packages).toContain('client');
    expect(packages).not.toContain('cron-parser');
    expect(packages).not.toContain('schedules');
  }
}, 60_000);
