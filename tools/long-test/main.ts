// `npm run test:long`: runs everything that CI leaves out, with a random seed.
import { spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { formatSummary, runStages } from './run-stages.ts';
import { listStages, type Stage } from './stages.ts';

const RUNS_DEFAULT = '1000';
const SEED_MAX = 100_000_000;
const WHOLE_NUMBER = /^\d{1,9}$/;
/** Only detects a hang. */
const COMMAND_TIMEOUT_MS = 4 * 3_600_000;
const SETUP: Stage = {
  name: 'setup',
  description: 'Install third-party programs, and build',
  commands: [
    ['bash', '.ci/install-peers'],
    ['npm', 'run', '-s', 'compile'],
  ],
};

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

function refuse(message: string): never {
  process.stderr.write(`${message}\n`);
  process.exit(2);
}

function readArguments(): { readonly names: readonly string[]; readonly runs: string; readonly help: boolean } {
  const options = {
    runs: { type: 'string', default: RUNS_DEFAULT },
    help: { type: 'boolean', default: false },
  } as const;
  try {
    const args = process.argv.slice(2).filter((arg) => arg !== '--');
    const { values, positionals } = parseArgs({ args, options, allowPositionals: true });
    return { names: positionals, ...values };
  } catch (error) {
    return refuse((error as Error).message);
  }
}

function formatUsage(stages: readonly Stage[]): string {
  return `Usage: npm run test:long -- [STAGE...] [--runs N]

${stages.map(({ name, description }) => `  ${name.padEnd(12)} ${description}`).join('\n')}

Without a stage, all of them run. --runs sets the runs of each simulator (default: ${RUNS_DEFAULT}).
REEVE_SEED sets the seed, which is otherwise random.`;
}

const { names, runs, help } = readArguments();
const seed = process.env.REEVE_SEED || `${randomInt(1, SEED_MAX)}`;
if (!WHOLE_NUMBER.test(seed)) refuse(`REEVE_SEED must be an integer such as 42; got "${seed}".`);
if (!WHOLE_NUMBER.test(runs) || Number(runs) === 0) refuse(`--runs must be an integer such as 5000; got "${runs}".`);
const releases = readdirSync('test/released').filter((name) => /^[\da-f]{7}$/.test(name));
const stages = listStages({ seed: Number(seed), runs: Number(runs), releases });
const unknown = names.find((name) => !stages.some((stage) => stage.name === name));
if (unknown !== undefined) refuse(`Unknown stage "${unknown}".\n\n${formatUsage(stages)}`);

if (help) print(formatUsage(stages));
else {
  print(`Seed: ${seed}`);
  const env = { ...process.env, REEVE_SEED: seed, REEVE_THOROUGH: '1' };
  const run = ([program = '', ...args]: readonly string[]): Promise<boolean> =>
    new Promise((resolve) => {
      spawn(program, args, { env, stdio: ['ignore', 'inherit', 'inherit'], timeout: COMMAND_TIMEOUT_MS })
        .on('error', (error) => print(error.message))
        .on('close', (code) => resolve(code === 0));
    });
  const selected = stages.filter(({ name }) => names.length === 0 || names.includes(name));
  const results = await runStages([SETUP, ...selected], { run, print, now: () => performance.now() });
  print(`\n${formatSummary(results, Number(seed))}`);
  process.exitCode = results.every(({ hasPassed }) => hasPassed) ? 0 : 1;
}
