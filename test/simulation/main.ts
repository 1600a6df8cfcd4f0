/* The entry point of the bundled task simulator. `cli.ts` builds and starts it. */
import './runtime/globals.ts';
import { readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { messageOf } from '@reeve/base';
import { ALL_PAIRS } from './checkers/swarm/coverage.ts';
import { formatPlan, isKeyOf, type Plan, parsePlan } from './plan.ts';
import { generatePlan, PROFILES, type ProfileName, profileOfSeed, storyProfileOfSeed } from './profiles.ts';
import { type RunResult, runPlan } from './run.ts';
import { outsideProcess } from './runtime/process.ts';
import { shrink } from './shrink.ts';
import { SimulationError } from './simulation-error.ts';

const USAGE = `Usage: npm run sim -- tasks [options]

Run the real masters, workers and SDK in virtual time, inject faults, and check the task guarantees.

  --seed N        First seed (default: 1, or the seed of the plan)
  --runs N        Number of consecutive seeds (default: 100, or 1 with --plan)
  --profile NAME  Use one profile for all seeds: ${Object.keys(PROFILES).join(', ')}
                  or "stories" for all hand-written profiles in turn; repeatable
  --plan FILE     Run this plan instead of generating one; repeatable
  --revert NAME   Undo a bug fix first; see test/simulation/reverts.ts
  --rule NAME     Report only violations of this rule; repeatable
  --all-pairs     Fail if two features never acted on the same task
  --few-buckets   Store tasks in 4 buckets instead of 256, which is faster, and read them in pages of 2
  --bail          Stop at the first failing seed
  --shrink FILE   Shrink the first failing run and write its plan to FILE
  --trace         Print every step, call, attempt, log line and commit
  --json          Print one JSON line per run
`;

const OPTIONS = {
  help: { type: 'boolean' },
  seed: { type: 'string' },
  runs: { type: 'string' },
  profile: { type: 'string', multiple: true },
  plan: { type: 'string', multiple: true },
  revert: { type: 'string' },
  rule: { type: 'string', multiple: true },
  'all-pairs': { type: 'boolean' },
  'few-buckets': { type: 'boolean' },
  bail: { type: 'boolean' },
  shrink: { type: 'string' },
  trace: { type: 'boolean' },
  json: { type: 'boolean' },
} as const;

type Options = ReturnType<typeof parseArgs<{ options: typeof OPTIONS }>>['values'];

interface Job {
  readonly plan: Plan;
  /** The options that repeat this run. */
  readonly args: string;
}

const print = (line: string): void => void outsideProcess(() => process.stdout.write(`${line}\n`));

function parseCount(option: string, text: string | undefined, fallback: number): number {
  if (text === undefined) return fallback;
  if (/^[1-9]\d{0,14}$/.test(text)) return Number(text);
  throw new SimulationError('usage', `--${option} must be a positive whole number; got "${text.slice(0, 200)}".`);
}

function parseProfile(name: string): (seed: number) => ProfileName {
  if (name === 'stories') return storyProfileOfSeed;
  if (isKeyOf(PROFILES, name)) return () => name;
  throw new SimulationError(
    'usage',
    `Unknown profile "${name.slice(0, 200)}". Use one of: ${Object.keys(PROFILES).join(', ')}.`,
  );
}

function* listJobs({ plan: files = [], profile, ...options }: Options): Generator<Job> {
  const selectors = profile?.map(parseProfile) ?? [profileOfSeed];
  const runs = parseCount('runs', options.runs, files.length > 0 ? 1 : 100);
  const layout = options['few-buckets'] ? ' --few-buckets' : '';
  for (const file of files) {
    const { setup, steps } = parsePlan(readFileSync(file, 'utf8'));
    const first = parseCount('seed', options.seed, setup.seed);
    for (let seed = first; seed < first + runs; seed += 1)
      yield { plan: { setup: { ...setup, seed }, steps }, args: `--seed ${seed} --plan ${file}${layout}` };
  }
  const first = parseCount('seed', options.seed, 1);
  for (let seed = first; files.length === 0 && seed < first + runs; seed += 1) {
    for (const name of selectors.map((select) => select(seed)))
      yield { plan: generatePlan(seed, name), args: `--seed ${seed} --profile ${name}${layout}` };
  }
}

function printResult({ args }: Job, result: RunResult, { json, revert }: Options): void {
  if (json) return print(JSON.stringify({ args, ...result }));
  const firstOfEachRule = result.violations.filter(
    ({ rule }, i, all) => all.findIndex((other) => other.rule === rule) === i,
  );
  print(`${result.violations.length > 0 ? 'FAILED' : 'ok'}, ${result.tasks} tasks, fingerprint ${result.fingerprint}`);
  for (const { rule, taskId, message } of firstOfEachRule)
    print(`  ${rule}: ${taskId === undefined ? '' : `task ${taskId}: `}${message}`);
  if (result.violations.length === 0) return;
  print(`  Repeat: npm run sim -- tasks ${args} --runs 1${revert === undefined ? '' : ` --revert ${revert}`} --trace`);
}

async function shrinkToFile(
  plan: Plan,
  { rule, file }: { readonly rule: string; readonly file: string },
): Promise<void> {
  const small = await shrink(plan, async (candidate) =>
    (await runPlan(candidate)).violations.some((found) => found.rule === rule),
  );
  writeFileSync(file, formatPlan(small));
  process.stderr.write(`Shrunk ${rule} from ${plan.steps.length} steps to ${small.steps.length}: ${file}\n`);
}

async function main(options: Options): Promise<number> {
  const total = { runs: 0, failed: 0, tasks: 0, virtualMs: 0 };
  const tally = new Map<string, number>();
  const unreached = new Set(ALL_PAIRS);
  for (const job of listJobs(options)) {
    // The seed comes first, so that a run that hangs can be repeated.
    if (!options.json) process.stdout.write(`${job.args}:${options.trace ? '\n' : ' '}`);
    const result = await runPlan(job.plan, options.trace ? print : undefined);
    const violations = result.violations.filter(({ rule }) => options.rule?.includes(rule) ?? true);
    printResult(job, { ...result, violations }, options);
    for (const pair of result.pairs) unreached.delete(pair);
    for (const [name, count] of Object.entries(result.tally)) tally.set(name, (tally.get(name) ?? 0) + count);
    total.runs += 1;
    total.tasks += result.tasks;
    total.virtualMs += result.virtualMs;
    if (violations[0] === undefined) continue;
    total.failed += 1;
    if (options.shrink !== undefined) await shrinkToFile(job.plan, { rule: violations[0].rule, file: options.shrink });
    if (options.bail || options.shrink !== undefined) break;
  }
  const { user, system } = process.cpuUsage();
  const cost = `${Math.round(total.virtualMs / 1_000)} virtual s in ${((user + system) / 1e6).toFixed(1)} CPU s`;
  if (!options.json) print(`${total.failed} of ${total.runs} runs failed; ${total.tasks} tasks, ${cost}`);
  if (!options.json && tally.size > 0)
    print(
      `Orders: ${[...tally]
        .map(([name, n]) => `${name} ${n}`)
        .sort()
        .join(', ')}`,
    );
  const reached = `${ALL_PAIRS.length - unreached.size} of ${ALL_PAIRS.length} pairs of features reached`;
  if (!options.json && unreached.size < ALL_PAIRS.length) print(reached);
  const isIncomplete = options['all-pairs'] === true && unreached.size > 0;
  if (isIncomplete) process.stderr.write(`sim: Never reached: ${[...unreached].join(', ')}\n`);
  return total.failed === 0 && !isIncomplete ? 0 : 1;
}

try {
  const { values } = parseArgs({ options: OPTIONS });
  if (values.help) print(USAGE);
  else process.exitCode = await main(values);
} catch (error) {
  process.stderr.write(`sim: ${messageOf(error)}\nSee npm run sim -- tasks --help\n`);
  process.exitCode = 2;
}
