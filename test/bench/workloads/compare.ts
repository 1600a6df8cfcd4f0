import { existsSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { CHECKOUT } from '../bundle.ts';
import { invalidFlag, parseCount, parseList } from '../flags.ts';
import { median } from '../median.ts';
import { BULLMQ_PACKAGES, isBullMqInstalled } from './bullmq-system.ts';
import type { Contender } from './contender.ts';
import { ROLES } from './process-group.ts';
import { ENGINES, type EngineName } from './reeve-system.ts';
import { type Measurement, measure } from './rig.ts';
import { formatCells, formatHeader, formatRow, formatValue } from './table.ts';
import { WORKLOADS, type Workload } from './workloads.ts';

const BULLMQ_DIRECTORY = 'tmp/bullmq';
const INSTALL_ADVICE = `Install Redis or PostgreSQL, and run: npm install --prefix ${BULLMQ_DIRECTORY} ${BULLMQ_PACKAGES}`;
/** Other programs that use more cores than this distort a measurement. */
const FOREIGN_CORES_MAX = 0.2;

const TITLES: Readonly<Record<EngineName, string>> = {
  one: 'One coordinator',
  three: 'Three coordinators',
  zookeeper: 'ZooKeeper',
};

/** The command-line flags, as typed. */
export interface CompareFlags {
  readonly only?: string | undefined;
  readonly engines?: string | undefined;
  readonly reps: string;
  readonly bullmq?: string | undefined;
  readonly backend: string;
  readonly checkout?: string | undefined;
}

/** Runs workloads on Reeve and BullMQ in turn. Prints Markdown tables with `say`, and its progress to stderr. */
export async function compareWorkloads(flags: CompareFlags, say: (line: string) => void): Promise<void> {
  const names = parseList('--only', flags.only ?? Object.keys(WORKLOADS).join(), Object.keys(WORKLOADS));
  const engines = parseList('--engines', flags.engines ?? 'one', ENGINES);
  const reps = parseCount('--reps', flags.reps);
  const checkouts = (flags.checkout?.split(',') ?? [CHECKOUT]).map(findCheckout);
  const peer = findBullMq(flags);
  const onEngines = (checkout: string) => engines.map((engine): Contender => ({ kind: 'reeve', checkout, engine }));
  const contenders = [...peer, ...checkouts.flatMap(onEngines)];
  const toTitles = (one: Contender) => [toTitle(one), ...(one.kind === 'reeve' ? peer.map(() => 'Ratio') : [])];
  say(formatHeader(['Workload', ...contenders.flatMap(toTitles)]));
  const cpuRows: string[] = [];
  for (const name of names) {
    const results = await measureInTurn(name, contenders, reps);
    const values = [...results.values()].map((some) => some.map(({ value }) => value));
    const { unit } = WORKLOADS[name] as Workload;
    say(formatRow({ name, unit, bullmq: peer.length === 0 ? undefined : values[0], reeve: values.slice(peer.length) }));
    for (const [contender, some] of results) {
      const cpuUs = ROLES.map((role) => median(some.map((one) => one.cpuUs?.[role] ?? 0)).toFixed(0));
      if (unit === '/s') cpuRows.push(formatCells([`\`${name}\``, toTitle(contender), ...cpuUs]));
    }
  }
  if (cpuRows.length === 0) return;
  say(
    `\nCPU microseconds per task:\n\n${formatHeader(['Workload', 'System', 'Client', 'Servers', 'Master', 'Worker'])}`,
  );
  for (const row of cpuRows) say(row);
}

/**
 * Each repetition runs all systems back to back, so that a drift in the machine's speed affects them alike. Every other
 * one reverses their order, because a system's speed depends on the one that ran before it.
 */
async function measureInTurn(
  name: string,
  contenders: readonly Contender[],
  reps: number,
): Promise<ReadonlyMap<Contender, readonly Measurement[]>> {
  const { unit, run } = WORKLOADS[name] as Workload;
  const results = new Map(contenders.map((contender) => [contender, [] as Measurement[]]));
  for (let rep = 1; rep <= reps; rep += 1) {
    for (const [contender, measurements] of rep % 2 === 1 ? results : [...results].reverse()) {
      const { foreignCores, ...measurement } = await measure(contender, run);
      measurements.push(measurement);
      const noise = foreignCores > FOREIGN_CORES_MAX ? `; other programs used ${foreignCores.toFixed(1)} cores` : '';
      report(`${name} ${rep}/${reps}, ${toTitle(contender)}: ${formatValue(measurement.value, unit)}${noise}`);
    }
  }
  return results;
}

function toTitle(contender: Contender): string {
  if (contender.kind === 'bullmq') return contender.backend === 'redis' ? 'BullMQ' : 'BullMQ on PostgreSQL';
  const { engine, checkout } = contender;
  return checkout === resolve(CHECKOUT) ? TITLES[engine] : `${TITLES[engine]} (${basename(checkout)})`;
}

function findCheckout(given: string): string {
  const checkout = resolve(given);
  if (existsSync(join(checkout, 'dist/index.js'))) return checkout;
  throw invalidFlag('--checkout', checkout, 'It has no dist/index.js. Run "npm run build" there.');
}

/** Returns BullMQ, or nothing if it is not installed or not wanted. */
function findBullMq({ bullmq: given, backend }: CompareFlags): readonly Contender[] {
  if (backend !== 'redis' && backend !== 'postgres') throw invalidFlag('--backend', backend, 'Use redis or postgres.');
  if (given === 'none') return [];
  const directory = resolve(given ?? join(CHECKOUT, BULLMQ_DIRECTORY));
  if (isBullMqInstalled(directory)) return [{ kind: 'bullmq', directory, backend }];
  if (given !== undefined) throw invalidFlag('--bullmq', given, `It has no node_modules/bullmq. ${INSTALL_ADVICE}`);
  report(`BullMQ is not installed, so the table has no ratios. ${INSTALL_ADVICE}`);
  return [];
}

function report(line: string): void {
  process.stderr.write(`${line}\n`);
}
