// `npm run test:long`: runs everything that CI leaves out, with a random seed.
import { parseArgs } from 'node:util';
import { createRunner, print } from './processes.ts';
import { formatSummary, runStage, type StageResult } from './run-stages.ts';
import { chooseSeed, RUNS_DEFAULT, refuse, WHOLE_NUMBER } from './settings.ts';
import { listStages, SETUP, type Stage } from './stages.ts';

function readArguments(): { readonly names: readonly string[]; readonly runs: string; readonly help: boolean } {
  const options = {
    runs: { type: 'string', default: `${RUNS_DEFAULT}` },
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
const seed = chooseSeed();
if (!WHOLE_NUMBER.test(runs) || Number(runs) === 0) refuse(`--runs must be an integer such as 5000; got "${runs}".`);
const stages = listStages({ seed, runs: Number(runs) });
const unknown = names.find((name) => !stages.some((stage) => stage.name === name));
if (unknown !== undefined) refuse(`Unknown stage "${unknown}".\n\n${formatUsage(stages)}`);

if (help) print(formatUsage(stages));
else {
  print(`Seed: ${seed}`);
  const selected = stages.filter(({ name }) => names.length === 0 || names.includes(name));
  const results: StageResult[] = [];
  for (const stage of [SETUP, ...selected]) results.push(await runStage(stage, createRunner(seed)));
  print(`\n${formatSummary(results, seed)}`);
  process.exitCode = results.some(({ outcome }) => outcome === 'failed') ? 1 : 0;
}
