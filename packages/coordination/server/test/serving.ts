import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { startProcess, type TestProcess } from '@reeve/testkit';
import type { GivenConfig } from '../src/config/config.ts';

const serve = fileURLToPath(new URL('fixtures/serve.mjs', import.meta.url));

/** The JSON-serializable subset of the configuration. */
export type ServingConfig = Omit<GivenConfig, 'fourLetterWords'> & { readonly fourLetterWords?: 'all' };

/** A coordinator in a child process. */
export interface Serving {
  readonly child: TestProcess;
  readonly port: number;
  readonly recovered: { readonly lastZxid: number; readonly tornBytes: number };
}

/** Starts a coordinator and waits until it listens. Requires a built workspace. */
export async function serving(config: ServingConfig): Promise<Serving> {
  const child = await launched(config);
  const [, port, recovered] = await child.line(/listening on (\d+) with (.*)/);
  return { child, port: Number(port), recovered: JSON.parse(recovered as string) };
}

/** Starts a coordinator without waiting, for tests that expect it to fail. */
export function launched(config: ServingConfig): Promise<TestProcess> {
  return startProcess([process.execPath, serve, JSON.stringify(config)]);
}

export async function killed({ child }: Serving): Promise<void> {
  child.kill('SIGKILL');
  await child.exited;
}

export function residentBytes({ child }: Serving): number {
  const status = readFileSync(`/proc/${child.pid}/status`, 'utf8');
  return Number(/^VmRSS:\s+(\d+) kB$/m.exec(status)?.[1]) * 1024;
}

export function openDescriptors({ child }: Serving): number {
  return readdirSync(`/proc/${child.pid}/fd`).length;
}

/** The number of rounds of a soak test: the environment variable, or `few`. */
export function rounds(variable: string, few: number): number {
  return Number(process.env[variable] ?? few);
}
