import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { startProcess, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';

export const handlers = fileURLToPath(new URL('../fixtures/cli-handlers.mjs', import.meta.url));

/** The exit code and output of a command. */
export interface CommandResult {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a `reeve` command until it exits. */
export async function run(
  words: readonly string[],
  options: { connect?: string; input?: string } = {},
): Promise<CommandResult> {
  const env = { REEVE_CONNECT: options.connect ?? '127.0.0.1:1', NO_COLOR: '1' };
  const child = new TestProcess(reeve(...words), { env, input: options.input ?? '' });
  const { code } = await child.exited;
  return { code, stdout: child.stdout, stderr: child.stderr };
}

/** A running `reeve up` and its addresses. */
export interface LocalCluster {
  readonly process: TestProcess;
  readonly connect: string;
  readonly dataDir: string;
}

export async function startBox(...words: readonly string[]): Promise<LocalCluster> {
  const dataDir = join(temporaryDirectory(), 'data');
  const argv = reeve(
    'up',
    '--no-history',
    '--port',
    '0',
    '--data-dir',
    dataDir,
    '--workers',
    '1',
    '--masters',
    '1',
    ...words,
  );
  const up = await startProcess(argv, { ready: /Reeve is up at \S+:/, readyDeadlineMs: 60_000 });
  const connect = /up at (\S+):/.exec(up.stdout)?.[1] ?? '';
  return { process: up, connect, dataDir };
}
