/* The entry point of the bundled cost check. `../cli.ts` builds it, and starts it in the repository's root. */
import '../runtime/globals.ts';
import { readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { messageOf } from '@reeve/base';
import { outsideProcess } from '../runtime/process.ts';
import { SimulationError } from '../simulation-error.ts';
import { type Costs, formatChanges } from './changes.ts';
import { measure } from './measure.ts';
import { SCENARIOS } from './scenarios.ts';

const RECORD = 'test/simulation/costs/costs.json';
const NAMES = Object.keys(SCENARIOS)
  .map((name) => `"${name}"`)
  .join(', ');

const USAGE = `Usage: npm run sim -- costs [options]

Count the requests, znode operations, bytes and synced writes per task, and compare them with ${RECORD}.

  --write       Record the current figures
  --trace NAME  Print each request, watch event and synced write of one scenario: ${NAMES}
`;

const OPTIONS = { help: { type: 'boolean' }, write: { type: 'boolean' }, trace: { type: 'string' } } as const;

const print = (line: string): void => void outsideProcess(() => process.stdout.write(`${line}\n`));

async function measureAll(): Promise<Costs> {
  const costs: Record<string, Costs[string]> = {};
  for (const [name, scenario] of Object.entries(SCENARIOS)) costs[name] = await measure(scenario);
  return costs;
}

async function trace(name: string): Promise<void> {
  const scenario = Object.entries(SCENARIOS).find(([known]) => known === name)?.[1];
  if (scenario === undefined)
    throw new SimulationError('usage', `Unknown scenario "${name.slice(0, 200)}". Use one of: ${NAMES}.`);
  await measure(scenario, print);
}

async function check(): Promise<void> {
  const changes = formatChanges(JSON.parse(readFileSync(RECORD, 'utf8')), await measureAll());
  if (changes === undefined) return print('The costs per task are as recorded.');
  print(`The costs per task have changed:\n\n${changes}\n\nIf that is intended, run: npm run sim -- costs --write`);
  process.exitCode = 1;
}

async function write(): Promise<void> {
  // The old record is not read, because it may have merge conflicts.
  writeFileSync(RECORD, `${JSON.stringify(await measureAll(), undefined, 2)}\n`);
  print(`Wrote ${RECORD}.`);
}

try {
  const { values } = parseArgs({ options: OPTIONS });
  if (values.help) print(USAGE);
  else if (values.trace !== undefined) await trace(values.trace);
  else await (values.write ? write() : check());
} catch (error) {
  process.stderr.write(`sim: ${messageOf(error)}\nSee npm run sim -- costs --help\n`);
  process.exitCode = 2;
}
