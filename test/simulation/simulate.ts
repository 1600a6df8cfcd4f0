import { spawnSync } from 'node:child_process';
import { NODE_FLAGS } from './bundle.ts';
import type { RunResult } from './run.ts';
import { SimulationError } from './simulation-error.ts';

export interface ReportedRun extends RunResult {
  /** The options of `npm run sim -- tasks` that repeat the run. */
  readonly args: string;
}

/** The simulator is CPU-bound, so its tests take much longer on a busy machine. */
export const TIMEOUT_MS = 600_000;

/** Runs a bundled task simulator and returns its runs. */
export function simulate(bundle: string, args: readonly (string | number)[]): ReportedRun[] {
  const options = { encoding: 'utf8', timeout: TIMEOUT_MS, maxBuffer: 2 ** 28 } as const;
  const command = [...NODE_FLAGS, bundle, '--json', ...args.map(String)];
  const { stdout, stderr, status } = spawnSync(process.execPath, command, options);
  const runs = stdout.split('\n').flatMap((line): ReportedRun[] => (line === '' ? [] : [JSON.parse(line)]));
  if (status === 0 || (status === 1 && runs.length > 0)) return runs;
  throw new SimulationError(
    'simulator_failed',
    `The simulator ended with ${status} after "${runs.at(-1)?.args}": ${stderr}`,
  );
}

/** One line per failed run: how to repeat it, and its first violation. */
export function describeFailures(runs: readonly ReportedRun[]): string[] {
  return runs.flatMap(({ args, violations: [first] }) =>
    first === undefined ? [] : [`npm run sim -- tasks ${args} --runs 1: ${first.rule}: ${first.message}`],
  );
}
