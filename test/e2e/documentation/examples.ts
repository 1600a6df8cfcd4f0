// The examples of the documentation, and the cluster on which they run.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from '@jest/globals';
import { startProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';
import { alike, inWordsOf } from './output.ts';
import { type Example, examplesIn } from './page.ts';
import { runExample } from './run-example.ts';

export const repository = fileURLToPath(new URL('../../..', import.meta.url));

const TUTORIAL = 'docs/getting-started.md';
/** The pages whose paths start like this need other machines or toolchains, and have their own tests. */
const TESTED_ELSEWHERE = [
  'docs/operations/three-machines.md',
  'docs/operations/runbook.md',
  'docs/guides/integrations/other-languages.md',
  'docs/guides/integrations/python',
];

const pages = readdirSync(join(repository, 'docs'), { encoding: 'utf8', recursive: true })
  .map((name) => `docs/${name}`)
  .filter((path) => path.endsWith('.md') && ![TUTORIAL, ...TESTED_ELSEWHERE].some((start) => path.startsWith(start)))
  .sort();
const load = (path: string) => examplesIn(path, readFileSync(join(repository, path), 'utf8'));
export const tutorial = load(TUTORIAL);
export const manual = ['README.md', ...pages].flatMap(load);
export const hasOutput = ({ output }: Example): boolean => output !== undefined;

export async function startCluster(...options: readonly string[]): Promise<{ connect: string; console: string }> {
  const local = ['--port', '0', '--console-port', '0', '--data-dir', join(temporaryDirectory(), 'data')];
  const argv = reeve('up', '--json', ...local, '--masters', '1', '--workers', '1', ...options);
  const up = await startProcess(argv, { ready: /"connect".*\n/, readyDeadlineMs: 60_000 });
  return JSON.parse(up.stdout) as { connect: string; console: string };
}

export async function expectOutput(example: Example, address: string, env: Record<string, string> = {}): Promise<void> {
  const { code, printed } = await runExample(example, address, env);
  const expected = alike(example.output ?? '');
  // `--wait` prints this note only if the task happens to take long enough.
  const stable = printed.replace(/^task \S+ is waiting: .*\n/gm, '');
  expect(inWordsOf(expected, alike(stable))).toBe(expected);
  expect(code).toBe(0);
}
