import { execFileSync } from 'node:child_process';
import { expect } from '@jest/globals';
import { eventually, type ProcessOptions, TestProcess } from '@reeve/testkit';
import { reeve } from '../fleet.ts';

export const WAIT_MS = 120_000;

/** The body of `/healthz`. */
interface Health {
  readonly components: Readonly<Record<string, { readonly status: string; readonly restarts: number }>>;
}

/** Starts `reeve serve` on free ports, and waits until it is ready. */
export async function startServer(words: readonly string[], options: ProcessOptions = {}) {
  const process = new TestProcess(reeve('serve', '--json', '--http-port', '0', ...words), options);
  const [facts] = await process.line(/^\{"connect".*\}$/m, WAIT_MS);
  const { connect, url } = JSON.parse(facts) as { readonly connect: string; readonly url: string };
  const readHealth = async () => (await (await fetch(`${url}/healthz`)).json()) as Health;
  return {
    ...{ process, connect, url, readHealth },
    run: (command: string, ...more: readonly string[]) => run(command, { connect, more }),
    findPid: (command: string) => Number(execFileSync('pgrep', ['-P', `${process.pid}`, '-f', `js ${command}`])),
    waitFor: (name: string, status: string) =>
      eventually(async () => (await readHealth()).components[name]?.status === status, {
        deadlineMs: WAIT_MS,
        what: `${name} is ${status}`,
      }),
  };
}

/** Runs a command that must succeed, and returns its output. */
export async function run(
  command: string,
  { connect, more = [] }: { readonly connect: string; readonly more?: readonly string[] },
): Promise<string> {
  const process = new TestProcess(reeve(...command.split(' '), ...more), { env: { REEVE_CONNECT: connect } });
  const { code } = await process.exited;
  expect(code === 0 ? '' : `${command}: ${code} ${process.stderr}`).toBe('');
  return process.stdout.trim();
}
