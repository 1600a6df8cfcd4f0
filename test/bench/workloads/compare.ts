import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { CHECKOUT } from '../bundle.ts';
import { invalidFlag, parseCount, parseList } from '../flags.ts';
import { median } from '../median.ts';
import { type Backend, BULLMQ_PACKAGES, isBullMqInstalled } from './bullmq-system.ts';
import type { Contender } from './contender.ts';
import { ENGINES, type EngineName } from './engines.ts';
import { ROLES } from './process-group.ts';
import { type Measurement, measure } from './rig.ts';
import { formatCells, formatHeader, formatRow, formatValue } from './table.ts';
import { WORKLOADS, type Workload } from './workloads.ts';

const BULLMQ_DIRECTORY = 'tmp/bullmq';
const INSTALL_ADVICE = `Install Redis or PostgreSQL, and run: npm install --prefix ${BULLMQ_DIRECTORY} ${BULLMQ_PACKAGES}`;
/** Other programs that use more cores than this distort a measurement. */
const FOREIGN_CORES_MAX = 0.2;

const PEER_TITLES: Readonly<Record<Backend, string>> = {
  redis: 'BullMQ',
  'replicated-redis': 'BullMQ, two replicas',
  postgres: 'BullMQ on PostgreSQL',
};
const FLOORS: readonly Contender[] = [{ kind: 'floor' }, { kind: 'bare' }];

type ReeveContender = Extract<Contender, { kind: 'reeve' }>;
type Results = ReadonlyMap<Contender, readonly Measurement[]>;

/** Adjacent columns of a table: a peer, and the engines that are compared with it. */
interface Match {
  readonly peer: Contender | undefined;
  readonly reeve: readonly Contender[];
}

/** The command-line flags, as typed. */
export interface CompareFlags {
  readonly only?: string | undefined;
  readonly engines?: string | undefined;
  readonly reps: string;
  readonly bullmq?: string | undefined;
  readonly backend: string;
  readonly checkout?: string | undefined;
  readonly 'no-floor': boolean;
}

/** Runs workloads on Reeve and its peers in turn. Prints Markdown tables with `say`, and its progress to stderr. */
export async function compareWorkloads(flags: CompareFlags, say: (line: string) => void): Promise<void> {
  const names = parseList('--only', flags.only ?? Object.keys(WORKLOADS).join(), Object.keys(WORKLOADS));
  const engines = parseList('--engines', flags.engines ?? 'one', Object.keys(ENGINES) as EngineName[]);
  const reps = parseCount('--reps', flags.reps);
  const checkouts = (flags.checkout?.split(',') ?? [CHECKOUT]).map(findCheckout);
  const reeve = checkouts.flatMap((checkout) => engines.map((engine) => toContender(checkout, engine)));
  const matches = matchWithBullMq(reeve, flags);
  const contenders = matches.flatMap((match) => [match.peer ?? [], match.reeve].flat());
  const single = flags['no-floor'] ? undefined : matches.find((match) => match.reeve.some(isOneCoordinator));
  const floor: Match = { peer: single?.peer, reeve: single === undefined ? [] : FLOORS };
  say(formatMatchHeader(matches));
  const [floorRows, cpuRows]: [string[], string[]] = [[], []];
  for (const name of names) {
    const hasFloor = WORKLOADS[name]?.hasFloor === true && floor.reeve.length > 0;
    const results = await measureInTurn(name, hasFloor ? [...FLOORS, ...contenders] : contenders, reps);
    say(formatMatchRow(name, matches, results));
    if (hasFloor) floorRows.push(formatMatchRow(name, [floor], results));
    if (WORKLOADS[name]?.unit === '/s') cpuRows.push(...formatCpuRows(name, results));
  }
  if (floorRows.length > 0) say(['\nThe floors:\n', formatMatchHeader([floor]), ...floorRows].join('\n'));
  const cpuHeader = formatHeader(['Workload', 'System', 'Client', 'Servers', 'Masters', 'History', 'Worker']);
  if (cpuRows.length > 0) say(['\nCPU microseconds per task:\n', cpuHeader, ...cpuRows].join('\n'));
}

const isOneCoordinator = (contender: Contender): boolean => contender.kind === 'reeve' && contender.engine === 'one';

function formatMatchHeader(matches: readonly Match[]): string {
  const titles = matches.flatMap(({ peer, reeve }) =>
    peer === undefined ? reeve.map(toTitle) : [toTitle(peer), ...reeve.flatMap((one) => [toTitle(one), 'Ratio'])],
  );
  return formatHeader(['Workload', ...titles]);
}

function formatMatchRow(name: string, matches: readonly Match[], results: Results): string {
  const toValues = (contender: Contender) => results.get(contender)?.map(({ value }) => value) ?? [];
  const comparisons = matches.map(({ peer, reeve }) => ({ peer: peer && toValues(peer), reeve: reeve.map(toValues) }));
  return formatRow({ name, unit: (WORKLOADS[name] as Workload).unit, comparisons });
}

function formatCpuRows(name: string, results: Results): readonly string[] {
  return [...results].map(([contender, measurements]) => {
    const cpuUs = ROLES.map((role) => median(measurements.map((one) => one.cpuUs?.[role] ?? 0)).toFixed(0));
    return formatCells([`\`${name}\``, toTitle(contender), ...cpuUs]);
  });
}

/**
 * Each repetition runs all systems back to back, so that a drift in the machine's speed affects them alike. Every other
 * one reverses their order, because a system's speed depends on the one that ran before it.
 */
async function measureInTurn(name: string, contenders: readonly Contender[], reps: number): Promise<Results> {
  const { unit, run } = WORKLOADS[name] as Workload;
  const results = new Map(contenders.map((contender) => [contender, [] as Measurement[]]));
  for (let rep = 1; rep <= reps; rep += 1) {
    for (const [contender, measurements] of rep % 2 === 1 ? results : [...results].reverse()) {
      const startedMs = performance.now();
      const { foreignCores, ...measurement } = await measure(contender, run);
      measurements.push(measurement);
      const noise = foreignCores > FOREIGN_CORES_MAX ? `; other programs used ${foreignCores.toFixed(1)} cores` : '';
      const took = `took ${Math.round((performance.now() - startedMs) / 1_000)} s${noise}`;
      report(`${name} ${rep}/${reps}, ${toTitle(contender)}: ${formatValue(measurement.value, unit)} (${took})`);
    }
  }
  return results;
}

function toTitle(contender: Contender): string {
  if (contender.kind === 'floor') return 'Floor';
  if (contender.kind === 'bare') return 'Bare writes';
  if (contender.kind === 'bullmq') return PEER_TITLES[contender.backend];
  const { title } = ENGINES[contender.engine];
  return contender.checkout === resolve(CHECKOUT) ? title : `${title} (${basename(contender.checkout)})`;
}

function toContender(checkout: string, engine: EngineName): ReeveContender {
  const { requires } = ENGINES[engine];
  if (requires === undefined || hasCommand(checkout, requires)) return { kind: 'reeve', checkout, engine };
  throw invalidFlag(
    '--engines',
    engine,
    `${checkout} has no "reeve ${requires}". Leave out the engine or the checkout.`,
  );
}

function hasCommand(checkout: string, command: string): boolean {
  const help = spawnSync(process.execPath, [join(checkout, 'bin/reeve.js'), command, '--help'], { encoding: 'utf8' });
  return help.stdout.startsWith(`Usage: reeve ${command} `);
}

function findCheckout(given: string): string {
  const checkout = resolve(given);
  if (existsSync(join(checkout, 'dist/index.js'))) return checkout;
  throw invalidFlag('--checkout', checkout, 'It has no dist/index.js. Run "npm run build" there.');
}

/** Gives each engine the peer with its durability: a replicated engine gets a replicated Redis. */
function matchWithBullMq(reeve: readonly ReeveContender[], { bullmq, backend }: CompareFlags): readonly Match[] {
  if (backend !== 'redis' && backend !== 'postgres') throw invalidFlag('--backend', backend, 'Use redis or postgres.');
  const directory = findBullMq(bullmq);
  if (directory === undefined) return [{ peer: undefined, reeve }];
  const toBackend = ({ engine }: ReeveContender): Backend =>
    backend === 'redis' && ENGINES[engine].isReplicated ? 'replicated-redis' : backend;
  return [...new Set(reeve.map(toBackend))].map((used) => ({
    peer: { kind: 'bullmq', directory, backend: used },
    reeve: reeve.filter((one) => toBackend(one) === used),
  }));
}

/** Returns the directory of BullMQ, or nothing if it is not installed or not wanted. */
function findBullMq(given: string | undefined): string | undefined {
  if (given === 'none') return undefined;
  const directory = resolve(given ?? join(CHECKOUT, BULLMQ_DIRECTORY));
  if (isBullMqInstalled(directory)) return directory;
  if (given !== undefined) throw invalidFlag('--bullmq', given, `It has no node_modules/bullmq. ${INSTALL_ADVICE}`);
  report(`BullMQ is not installed, so the table has no ratios. ${INSTALL_ADVICE}`);
  return undefined;
}

function report(line: string): void {
  process.stderr.write(`${line}\n`);
}
