import { fork } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { CHECKOUT } from '../bundle.ts';
import { invalidFlag, parseCount } from '../flags.ts';
import { median } from '../median.ts';
import { formatCells, formatHeader, formatRatio, formatValue } from '../workloads/table.ts';
import { SYSTEMS, type SystemName } from './systems.ts';

const PEERS_DIRECTORY = 'tmp/peers';
const DEADLINE_MS = 600_000;
const ROWS = [
  ['functions', '/s'],
  ['steps', '/s'],
  ['latency', 'ms'],
] as const;

export type DurableFigures = Readonly<Record<(typeof ROWS)[number][0], number>>;

export interface ApplicationRequest {
  readonly system: SystemName;
  readonly directory: string;
  readonly functions: number;
}

interface PeerFlags {
  readonly reps: string;
  readonly functions: string;
  readonly peers?: string | undefined;
}

/** Runs durable functions on Reeve and on each installed peer in turn. */
export async function compareDurablePeers(flags: PeerFlags, say: (line: string) => void): Promise<void> {
  const [reps, functions] = [parseCount('--reps', flags.reps), parseCount('--functions', flags.functions)];
  const directory = resolve(flags.peers ?? join(CHECKOUT, PEERS_DIRECTORY));
  const peers = (['dbos', 'restate'] as const).filter((name) => checkInstalled(name, directory));
  if (flags.peers !== undefined && peers.length === 0)
    throw invalidFlag('--peers', flags.peers, 'Install a peer there.');
  const results: Record<SystemName, DurableFigures[]> = { reeve: [], dbos: [], restate: [] };
  for (let rep = 0; rep < reps; rep += 1) {
    for (const system of ['reeve', ...peers] as const)
      results[system].push(await measure({ system, directory, functions }));
  }
  say(formatHeader(['Workload', SYSTEMS.reeve.title, ...peers.flatMap((name) => [SYSTEMS[name].title, 'Ratio'])]));
  for (const [row, unit] of ROWS) {
    const valuesOf = (name: SystemName) => results[name].map((figures) => figures[row]);
    const format = (name: SystemName) => formatValue(median(valuesOf(name)), unit);
    const others = peers.flatMap((name) => [format(name), formatRatio(valuesOf('reeve'), valuesOf(name), unit)]);
    say(formatCells([`\`${row}\``, format('reeve'), ...others]));
  }
}

function checkInstalled(name: SystemName, directory: string): boolean {
  const { title, packages } = SYSTEMS[name];
  if (packages.every((one) => existsSync(join(directory, 'node_modules', one)))) return true;
  process.stderr.write(`${title} is not installed. Run: npm install --prefix ${directory} ${packages.join(' ')}\n`);
  return false;
}

async function measure(request: ApplicationRequest): Promise<DurableFigures> {
  const child = fork(new URL('./application-main.js', import.meta.url), [JSON.stringify(request)], {
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    timeout: DEADLINE_MS,
  });
  let figures: DurableFigures | undefined;
  child.once('message', (message) => {
    figures = message as DurableFigures;
  });
  const [code, signal] = await once(child, 'close');
  if (figures === undefined) throw new RangeError(`The ${request.system} application exited with ${code ?? signal}`);
  return figures;
}
