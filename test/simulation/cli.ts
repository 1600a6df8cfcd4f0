/* `npm run sim`: bundles a simulator from source and runs it in a process of its own. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { bundle, FEW_BUCKETS, NODE_FLAGS, ROOT, type Simulator } from './bundle.ts';
import { REVERTS } from './reverts.ts';

const USAGE = `Usage: npm run sim -- [tasks | coordinator | costs] [options]

  tasks        Simulate the masters, workers and SDK
  coordinator  Simulate coordinator ensembles and master elections
  costs        Compare the requests, bytes and synced writes per task with the recorded ones

Without a name, the first two run, with the options --seed N and --runs N. Add --help after a name for its options.
`;

async function simulate(simulator: Simulator, args: string[]): Promise<number> {
  const { revert } = parseArgs({ args, options: { revert: { type: 'string' } }, strict: false }).values;
  const patches = Object.entries(REVERTS).flatMap(([name, { patch }]) => (name === revert ? [patch] : []));
  if (revert !== undefined && patches.length === 0) {
    process.stderr.write(`sim: Unknown revert "${revert}". Use one of: ${Object.keys(REVERTS).join(', ')}.\n`);
    return 2;
  }
  const directory = mkdtempSync(join(tmpdir(), 'reeve-sim-'));
  const file = join(directory, 'simulator.mjs');
  try {
    await bundle(file, { simulator, patches: args.includes('--few-buckets') ? [...patches, ...FEW_BUCKETS] : patches });
    const flags = simulator === 'coordinator' ? [] : NODE_FLAGS;
    return spawnSync(process.execPath, [...flags, file, ...args], { cwd: ROOT, stdio: 'inherit' }).status ?? 1;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

const args = process.argv.slice(2).filter((arg) => arg !== '--');
const [first] = args;
if (first === 'tasks' || first === 'coordinator' || first === 'costs')
  process.exitCode = await simulate(first, args.slice(1));
else if (args.includes('--help')) process.stdout.write(USAGE);
else process.exitCode = Math.max(await simulate('coordinator', args), await simulate('tasks', args));
