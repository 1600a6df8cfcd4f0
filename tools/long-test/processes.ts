import { spawn } from 'node:child_process';
import type { Runner } from './run-stages.ts';

/** Only detects a hang. */
const COMMAND_TIMEOUT_MS = 4 * 3_600_000;

export function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

/** Returns a runner that starts real processes, whose tests use `seed` and their larger sizes. */
export function createRunner(seed: number): Runner {
  const env = { ...process.env, REEVE_SEED: `${seed}`, REEVE_THOROUGH: '1' };
  const run = ([program = '', ...args]: readonly string[]): Promise<boolean> =>
    new Promise((resolve) => {
      spawn(program, args, { env, stdio: ['ignore', 'inherit', 'inherit'], timeout: COMMAND_TIMEOUT_MS })
        .on('error', (error) => print(error.message))
        .on('close', (code) => resolve(code === 0));
    });
  return { run, print, now: () => performance.now() };
}
