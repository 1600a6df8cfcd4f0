import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, test } from '@jest/globals';
import { formatSummary, runStage } from '../long-test/run-stages.ts';
import { listStages, type Stage } from '../long-test/stages.ts';

const present = async () => undefined;
const missing = (reason: string) => async () => reason;

/** Runs a stage whose commands take a second each. The command `bad` fails. */
async function run(name: string, programs: readonly string[], preconditions: Partial<Stage> = {}) {
  const ran: string[] = [];
  const stage = { name, description: '', commands: programs.map((program) => [program]), ...preconditions };
  const result = await runStage(stage, {
    run: async ([program = '']) => ran.push(program) > 0 && program !== 'bad',
    print: () => {},
    now: () => ran.length * 1_000,
  });
  return { ...result, ran };
}

describe('runStage()', () => {
  test('runs every command after a failure', async () => {
    expect(await run('one', ['bad', 'b'])).toMatchObject({ outcome: 'failed', durationMs: 2_000, ran: ['bad', 'b'] });
  });

  test('passes a stage whose preconditions hold', async () => {
    const result = await run('one', ['a'], { needs: [present], someTestsNeed: [present] });
    expect(result).toEqual({ name: 'one', outcome: 'passed', durationMs: 1_000, ran: ['a'] });
  });

  test('skips a stage that lacks a precondition, and runs nothing', async () => {
    const needs = [missing('no root'), present, missing('no browser')];
    expect(await run('one', ['a'], { needs })).toMatchObject({
      outcome: 'skipped',
      reason: 'no root; no browser',
      ran: [],
    });
  });

  test('reports a stage as partial if some tests lack a precondition, unless another fails', async () => {
    const someTestsNeed = [missing('no root')];
    expect(await run('one', ['a'], { someTestsNeed })).toMatchObject({ outcome: 'partial', reason: 'no root' });
    expect(await run('one', ['bad'], { someTestsNeed })).toMatchObject({ outcome: 'failed' });
  });

  test('fails a stage whose precondition cannot be checked', async () => {
    const needs = [() => Promise.reject(new RangeError('offline'))];
    const reason = expect.stringContaining('offline');
    expect(await run('one', ['a'], { needs })).toMatchObject({ outcome: 'failed', reason, ran: [] });
  });
});

test('formatSummary() lists the stages, their durations, the seed and how to repeat a failure', async () => {
  expect(formatSummary([await run('first', ['a', 'b']), await run('second', ['bad'])], 42).split('\n')).toEqual([
    'first   passed     2 s',
    'second  FAILED     1 s',
    'total   FAILED     3 s',
    'Seed: 42',
    'To repeat: REEVE_SEED=42 npm run test:long -- second',
  ]);
});

test('formatSummary() gives the reason of a skip, and does not call the total passed', async () => {
  const results = [await run('first', ['a']), await run('second', ['b'], { needs: [missing('no root')] })];
  expect(formatSummary(results, 42).split('\n')).toEqual([
    'first   passed              1 s',
    'second  SKIPPED             0 s  no root',
    'total   SKIPPED IN PART     1 s',
    'Seed: 42',
  ]);
});

test.each([
  { status: 200, signatures: [{ keyid: 'k', sig: 's' }], outcome: /^met/ },
  { status: 200, signatures: undefined, outcome: /^the npm registry serves no signature for pnpm@/ },
  { status: 404, signatures: undefined, outcome: /^unknown/ },
])('checkSignatures() reads the answer of the registry: %j', async ({ status, signatures, outcome }) => {
  const root = new URL('../..', import.meta.url).pathname;
  const [, version = ''] = JSON.parse(readFileSync(`${root}package.json`, 'utf8')).packageManager.split(/[@+]/);
  const manifest = { name: 'pnpm', version, dist: { shasum: '0', tarball: 'pnpm.tgz', signatures } };
  const body = JSON.stringify({ name: 'pnpm', 'dist-tags': { latest: version }, versions: { [version]: manifest } });
  const registry = createServer((_, response) => response.writeHead(status).end(body)).listen(0, '127.0.0.1');
  await once(registry, 'listening');
  const env = {
    ...process.env,
    npm_config_registry: `http://127.0.0.1:${(registry.address() as AddressInfo).port}`,
    npm_config_cache: mkdtempSync(join(tmpdir(), 'reeve-npm-')),
    npm_config_update_notifier: 'false',
  };
  const script = `import { checkSignatures } from './tools/long-test/preconditions.ts';
    console.log(await checkSignatures().catch(() => 'unknown') ?? 'met');`;
  try {
    const check = promisify(execFile)(process.execPath, ['--input-type=module', '-e', script], { cwd: root, env });
    expect((await check).stdout).toMatch(outcome);
  } finally {
    registry.close();
    rmSync(env.npm_config_cache, { recursive: true });
  }
});

test('CI and the long test together run every Jest project', () => {
  const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
  const long = listStages({ seed: 1, runs: 1 }).flatMap(({ commands }) => commands.map((words) => words.join(' ')));
  const scripts = [read('.ci/run'), JSON.parse(read('package.json')).scripts['test:run'], ...long].join('\n');
  const selected = [...scripts.matchAll(/--selectProjects((?: \w[\w-]*)+)/g)].flatMap(([, names = '']) =>
    names.split(' '),
  );
  const projects = [...read('jest.config.js').matchAll(/defineProject\(\s*'([\w-]+)'/g)].map(([, name]) => name);
  expect(new Set(selected.filter((name) => name !== ''))).toEqual(new Set(projects));
});
