import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { startProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';
import { programKey } from '../program-key.ts';
import { linkModules } from './modules.ts';
import { alike, inWordsOf } from './output.ts';
import { type Example, examplesIn } from './page.ts';
import { runExample } from './run-example.ts';
import { typeProblems } from './type-problems.ts';

const repository = fileURLToPath(new URL('../../..', import.meta.url));

const TUTORIAL = 'docs/getting-started.md';
/** The pages whose paths start like this need other machines or toolchains, and have their own tests. */
const TESTED_ELSEWHERE = [
  'docs/operations/three-machines.md',
  'docs/operations/runbook.md',
  'docs/guides/other-languages.md',
  'docs/guides/python',
];

const pages = readdirSync(join(repository, 'docs'), { encoding: 'utf8', recursive: true })
  .map((name) => `docs/${name}`)
  .filter((path) => path.endsWith('.md') && ![TUTORIAL, ...TESTED_ELSEWHERE].some((start) => path.startsWith(start)))
  .sort();
const load = (path: string) => examplesIn(path, readFileSync(join(repository, path), 'utf8'));
const tutorial = load(TUTORIAL);
const manual = ['README.md', ...pages].flatMap(load);
const hasOutput = ({ output }: Example) => output !== undefined;

async function startCluster(...options: readonly string[]): Promise<{ connect: string; console: string }> {
  const local = ['--port', '0', '--console-port', '0', '--data-dir', join(temporaryDirectory(), 'data')];
  const argv = reeve('up', '--json', ...local, '--masters', '1', '--workers', '1', ...options);
  const up = await startProcess(argv, { ready: /"connect".*\n/, readyDeadlineMs: 60_000 });
  return JSON.parse(up.stdout) as { connect: string; console: string };
}

async function expectOutput(example: Example, address: string, env: Record<string, string> = {}): Promise<void> {
  const { code, printed } = await runExample(example, address, env);
  const expected = alike(example.output ?? '');
  // `--wait` prints this note only if the task happens to take long enough.
  const stable = printed.replace(/^task \S+ is waiting: .*\n/gm, '');
  expect(inWordsOf(expected, alike(stable))).toBe(expected);
  expect(code).toBe(0);
}

describe('the getting-started tutorial', () => {
  let address = '';

  beforeAll(async () => {
    const project = temporaryDirectory();
    linkModules(project);
    writeFileSync(join(project, 'handlers.ts'), tutorial.at(-1)?.files['handlers.ts'] ?? '');
    address = (await startCluster('--handlers', join(project, 'handlers.ts'))).connect;
  }, 90_000);

  test.each(tutorial.filter(hasOutput))(
    '$title prints the documented output',
    (example) => {
      // jiti stands in for tsx, so that the test installs nothing.
      const source = example.source
        .replaceAll('npx tsx', join(repository, 'node_modules/.bin/jiti'))
        .replaceAll('npx reeve', 'reeve');
      return expectOutput({ ...example, source }, address);
    },
    120_000,
  );
});

describe('the manual', () => {
  let address = '';
  let env: Record<string, string> = {};

  beforeAll(async () => {
    const { connect, console } = await startCluster();
    address = connect;
    env = { API: `${new URL(console).origin}/api/v1`, KEY: await programKey(connect, 'me') };
  }, 90_000);

  test.each(manual.filter(hasOutput))(
    '$title prints the documented output',
    (example) => expectOutput(example, address, env),
    120_000,
  );
});

test('every TypeScript example type-checks against the package', async () => {
  expect(await typeProblems([...tutorial, ...manual])).toBe('');
}, 90_000);
