import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { benchBacklog } from './backlog.ts';
import { benchConsole } from './console.ts';
import { benchCrash } from './crash.ts';
import { type Drained, drain } from './drain.ts';
import { compareFailover } from './failover.ts';
import { benchFairness } from './fairness.ts';
import { Fleet, WORKER_KINDS } from './fleet.ts';
import { latency } from './latency.ts';
import { median, peerDrains } from './peer.ts';
import { benchSchedules } from './schedules.ts';
import { benchServices, chapterNames } from './services/services.ts';
import { type SideName, sideKinds } from './services/side.ts';
import { benchTabs } from './tabs.ts';
import { benchTenants } from './tenants.ts';
import { benchWaiting } from './waiting.ts';

const USAGE = `npm run bench -- failover [--rounds 9] [--engines reeve,zookeeper]
npm run bench -- services [--reps 3] [--only locks,publish] [--sides reeve,curator] [--subscribers 1000] [--sessions 1000]
npm run bench -- schedules [--idle 10000] [--due 100000]
npm run bench -- waiting [--at-once 200,2000]
npm run bench -- crash [--rounds 9]
npm run bench -- fairness [--tasks 50000]
npm run bench -- backlog [--tasks 1000000]
npm run bench -- tenants [--tasks 1000000]
npm run bench -- console [--tasks 50000]
npm run bench -- tabs
npm run bench -- [--tasks 50000] [--reps 3] [--masters 1] [--slots CORES] [--peer 'COMMAND']
                [--worker processes|shared|program]

Every write is synced to disk before it is acknowledged. --worker selects where handlers run: isolated processes, a shared
process, or the worker's own process. --peer runs another system's benchmark in the same run and prints the ratio; that command
must print rows such as {"mode":"drain…","metric":"throughput","value":16000}.

failover kills the leader of three members and measures the time until a new client can write.

schedules measures the cost of idle schedules, a master failover with them, and many schedules that are due at once.

waiting runs many concurrent one-second tasks in one worker.

crash kills primaries and workers and measures the time until tasks run again.

backlog measures an idle worker, then the memory use and drain rate of a large backlog.

tenants measures priorities and fair scheduling behind a large backlog, before and after a failover.

console measures the web console's memory use, response times, and recovery after a coordinator stall.

tabs counts the coordinator requests that one and twenty open console pages cause.

fairness measures the latency of a task in one namespace while another namespace is under load.

services measures ${chapterNames.join(', ')} beside Curator on Apache ZooKeeper, each side in its turn: median / p99, and
how many times better the first side is than the second. --sides are two or more of ${Object.keys(sideKinds).join(', ')}.`;

const {
  values: options,
  positionals: [what = 'tasks'],
} = parseArgs({
  allowPositionals: true,
  options: {
    tasks: { type: 'string', default: '50000' },
    reps: { type: 'string', default: '3' },
    masters: { type: 'string', default: '1' },
    slots: { type: 'string', default: String(availableParallelism()) },
    peer: { type: 'string' },
    worker: { type: 'string', default: 'processes' },
    only: { type: 'string', default: chapterNames.join() },
    sides: { type: 'string', default: 'reeve,curator' },
    subscribers: { type: 'string', default: '1000' },
    sessions: { type: 'string', default: '1000' },
    rounds: { type: 'string', default: '9' },
    idle: { type: 'string', default: '10000' },
    due: { type: 'string', default: '100000' },
    'at-once': { type: 'string', default: '200,2000' },
    engines: { type: 'string', default: 'reeve,zookeeper' },
    help: { type: 'boolean', default: false },
  },
});

if (options.help) say(USAGE);
else if (what === 'tasks') await run();
else if (what === 'failover') {
  await compareFailover({ rounds: Number(options.rounds), engines: options.engines.split(',') }, say);
} else if (what === 'schedules') {
  await benchSchedules({ idle: Number(options.idle), due: Number(options.due) }, say);
} else if (what === 'waiting') await benchWaiting(options['at-once'].split(',').map(Number), say);
else if (what === 'crash') await benchCrash(Number(options.rounds), say);
else if (what === 'backlog') await benchBacklog(Number(options.tasks), say);
else if (what === 'tenants') await benchTenants(Number(options.tasks), say);
else if (what === 'console') await benchConsole(Number(options.tasks), say);
else if (what === 'tabs') await benchTabs(say);
else if (what === 'fairness') await benchFairness(Number(options.tasks), say);
else if (what === 'services') await measureServices();
else say(USAGE);

async function measureServices(): Promise<void> {
  const only = options.only.split(',');
  const sides = options.sides.split(',').filter((name): name is SideName => name in sideKinds);
  const unknown = only.filter((name) => !chapterNames.includes(name));
  if (unknown.length > 0 || sides.length !== options.sides.split(',').length) return say(USAGE);
  const { reps, subscribers, sessions } = options;
  const sizes = { reps: Number(reps), subscribers: Number(subscribers), sessions: Number(sessions) };
  await benchServices({ only, sides, ...sizes }, say);
}

async function run(): Promise<void> {
  const worker = WORKER_KINDS.find((kind) => kind === options.worker);
  if (worker === undefined) return say(USAGE);
  const size = { masters: Number(options.masters), slots: Number(options.slots), worker };
  const tasks = Number(options.tasks);
  say(
    `${tasks} no-op tasks, 200 B each; ${size.masters} master(s), 1 worker, ${size.slots} at once (${worker}); every write synced`,
  );
  const drained: Drained[] = [];
  for (let rep = 0; rep < Number(options.reps); rep += 1) drained.push(await measureDrain(size, tasks));
  const finishedPerS = median(drained.map((one) => one.finishedPerS));
  say(`median: submitted ${perS(drained.map((one) => one.submittedPerS))}, finished ${perS([finishedPerS])}`);
  await measureLatency(size, finishedPerS);
  if (options.peer !== undefined) await compare(options.peer, finishedPerS);
}

async function measureDrain(size: Fleet['size'], tasks: number): Promise<Drained> {
  const fleet = await Fleet.start(size);
  try {
    const drained = await drain(fleet, tasks);
    const cpu = [...drained.cpuUs].map(([name, us]) => `${name} ${us.toFixed(1)}`).join(', ');
    say(
      `submitted ${perS([drained.submittedPerS])}, finished ${perS([drained.finishedPerS])}; µs of CPU per task: ${cpu}`,
    );
    return drained;
  } finally {
    await fleet.stop();
  }
}

async function measureLatency(size: Fleet['size'], finishedPerS: number): Promise<void> {
  const fleet = await Fleet.start(size);
  try {
    await fleet.addWorker();
    await latency(fleet, { perSecond: 50, seconds: 2 });
    for (const perSecond of [50, Math.round(finishedPerS / 10)]) {
      const { p50, p99 } = await latency(fleet, { perSecond, seconds: 5 });
      say(`submit to result at ${perSecond}/s: p50 ${p50.toFixed(1)} ms, p99 ${p99.toFixed(1)} ms`);
    }
  } finally {
    await fleet.stop();
  }
}

async function compare(command: string, finishedPerS: number): Promise<void> {
  for (const [mode, rate] of await peerDrains(command)) {
    say(`peer ${mode}: ${perS([rate])}; ratio ${(finishedPerS / rate).toFixed(2)}`);
  }
}

function perS(rates: readonly number[]): string {
  return `${Math.round(median(rates))}/s`;
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
