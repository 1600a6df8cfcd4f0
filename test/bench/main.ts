import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { benchConsole } from './console.ts';
import { benchDurable, benchReleaseCheck, benchStepLimits } from './durable.ts';
import { compareDurablePeers } from './durable-peers/compare.ts';
import { benchEvents } from './events.ts';
import { compareFailover } from './failover.ts';
import { benchFairness } from './fairness.ts';
import { Fleet, WORKER_KINDS } from './fleet.ts';
import { benchGrowth, dimensionNames } from './growth/growth.ts';
import { benchHistory } from './history.ts';
import { benchLargeValues } from './large-values.ts';
import { benchBacklog } from './load/backlog.ts';
import { benchCrash } from './load/crash.ts';
import { drain } from './load/drain.ts';
import { benchTenants } from './load/tenants.ts';
import { benchWaiting } from './load/waiting.ts';
import { benchZooKeeperHeap } from './load/zookeeper-heap.ts';
import { benchOutbox } from './outbox.ts';
import { compareCelery } from './python/compare.ts';
import { benchRates } from './rates.ts';
import { benchScheduler } from './scheduler.ts';
import { benchSchedules } from './schedules.ts';
import { benchServe } from './serve.ts';
import { benchServices, chapterNames } from './services/services.ts';
import { type SideName, sideKinds } from './services/side.ts';
import { benchSizing } from './sizing.ts';
import { benchStreams } from './streams.ts';
import { benchTabs } from './tabs.ts';
import { compareWorkloads } from './workloads/compare.ts';

const USAGE = `npm run bench -- [--only chain,unique] [--engines one,three,init,init-serve,zookeeper] [--reps 3] [--bullmq DIR|none] [--backend redis|postgres] [--checkout DIR,DIR] [--no-floor]
npm run bench -- growth [--only workers,takeover] [--sizes 100,1000]
npm run bench -- durable-peers [--reps 3] [--functions 3000] [--peers DIR]
npm run bench -- python [--reps 3] [--count 1000] [--concurrency 50] [--only steady,bulk,step] [--pool threads|prefork|gevent]
npm run bench -- failover [--rounds 9] [--engines reeve,zookeeper]
npm run bench -- services [--reps 3] [--only locks,publish] [--sides reeve,curator] [--subscribers 1000] [--sessions 1000]
npm run bench -- scheduler
npm run bench -- schedules [--idle 10000] [--due 100000]
npm run bench -- waiting [--at-once 200,2000]
npm run bench -- crash [--rounds 9]
npm run bench -- fairness [--tasks 50000]
npm run bench -- backlog [--tasks 1000000]
npm run bench -- sizing [--tasks 50000]
npm run bench -- zookeeper-heap [--tasks 50000]
npm run bench -- tenants [--tasks 1000000]
npm run bench -- rates [--tasks 100000]
npm run bench -- console [--tasks 50000]
npm run bench -- durable [--tasks 100000]
npm run bench -- step-limits [--rounds 9]
npm run bench -- check-release [--tasks 100000]
npm run bench -- streams [--rounds 9]
npm run bench -- history [--tasks 50000] [--rows 5000000] [--only archiving,lookups,outage] [--reps 3] [--database DIR|postgres://HOST/NAME]
npm run bench -- large-values [--large 2000] [--tasks 50000]
npm run bench -- serve [--only start,idle,load] [--reps 3] [--rounds 9]
npm run bench -- outbox [--tasks 50000] [--reps 3] [--peers DIR]
npm run bench -- events [--reps 3]
npm run bench -- tabs
npm run bench -- worker [--tasks 50000] [--slots CORES] [--worker processes|shared|program]

Every write is synced to disk before it is acknowledged.

Without a name, it runs everyday workloads on Reeve and on BullMQ in turn, and prints Markdown tables. --bullmq is where BullMQ is
installed (default: tmp/bullmq). --checkout measures other built checkouts of Reeve, in turn. The engines with three coordinators
are compared with a Redis that has two replicas. init runs the configuration of "reeve init", and init-serve runs it with "reeve serve".
The workloads of lone tasks also run on two floors: processes that only pass messages and sync them, and bare writes to the coordinator.

growth measures how costs grow along one dimension at a time: ${dimensionNames.join(', ')}.

durable-peers runs durable functions on Reeve, DBOS and Restate. --peers is where those are installed (default: tmp/peers).

python runs no-op tasks on the Python SDK and on Celery with Redis, from the first submit to the last result, and times a durable step.

worker drains a queue with handlers in isolated processes, in a shared process, or in the application's own process.

failover kills the leader of three members and measures the time until a new client can write.

scheduler measures the scheduler without I/O beside 100 and 10,000 workers, queues, keys and tenants. It fails if a cost doubles.

schedules measures the cost of idle schedules, a master failover with them, and many schedules that are due at once.

waiting runs many concurrent one-second tasks in one worker.

crash kills primaries and workers and measures the time until tasks run again.

backlog measures an idle worker, then the memory use and drain rate of a large backlog.

sizing measures the memory per waiting, sleeping and finished task.

zookeeper-heap measures the live heap of a default Apache ZooKeeper under tasks with 200 KB payloads and results.

tenants measures priorities and fair scheduling behind a large backlog, before and after a failover.

rates measures an idle primary with that many rate-limited keys, before and after a failover.

console measures the web console's memory use, response times, and recovery after a coordinator stall.

streams has 200 tasks write 50 chunks a second each, and prints the readers' delay and the memory after each round of 10 s.

durable compares steps with save(), and measures the memory of sleeping tasks, signal latency and the replays of a fan-out.
step-limits compares steps with and without keys, while their limits have room.

check-release times that command on tasks that sleep after three steps.

history fills a database with --rows runs, then measures archiving, lookups, memory, and scheduling during an outage.
With --database, the rows are kept, and the next run continues with them. The default is SQLite in a temporary directory.

large-values compares tasks of 1 MB with plain files, and a backlog of 10 KB payloads with and without storage/inlineMax.

serve measures the start-up time of that command, and its memory when idle and during rounds of the steady workload.

outbox compares the drain rate of a PostgreSQL table with submitAll(), and the time from commit to start with pg-boss's.

events compares an emit to three subscribers with three submits.

tabs counts the coordinator requests that one and twenty open console pages cause.

fairness measures the latency of a task in one namespace while another namespace is under load.

services measures ${chapterNames.join(', ')} beside Curator on Apache ZooKeeper, each side in its turn: median / p99, and
how many times better the first side is than the second. --sides are two or more of ${Object.keys(sideKinds).join(', ')}.`;

const {
  values: options,
  positionals: [what = 'workloads'],
} = parseArgs({
  allowPositionals: true,
  options: {
    tasks: { type: 'string', default: '50000' },
    large: { type: 'string', default: '2000' },
    reps: { type: 'string', default: '3' },
    slots: { type: 'string', default: String(availableParallelism()) },
    bullmq: { type: 'string' },
    backend: { type: 'string', default: 'redis' },
    peers: { type: 'string' },
    functions: { type: 'string', default: '3000' },
    count: { type: 'string', default: '1000' },
    concurrency: { type: 'string', default: '50' },
    pool: { type: 'string', default: 'threads' },
    sizes: { type: 'string' },
    checkout: { type: 'string' },
    worker: { type: 'string', default: 'processes' },
    only: { type: 'string' },
    sides: { type: 'string', default: 'reeve,curator' },
    subscribers: { type: 'string', default: '1000' },
    sessions: { type: 'string', default: '1000' },
    rounds: { type: 'string', default: '9' },
    idle: { type: 'string', default: '10000' },
    due: { type: 'string', default: '100000' },
    'at-once': { type: 'string', default: '200,2000' },
    rows: { type: 'string', default: '5000000' },
    database: { type: 'string' },
    engines: { type: 'string' },
    'no-floor': { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});

if (options.help) say(USAGE);
else if (what === 'workloads') await runWithCleanUp(() => compareWorkloads(options, say));
else if (what === 'growth') await runWithCleanUp(() => benchGrowth(options, say));
else if (what === 'durable-peers') await runWithCleanUp(() => compareDurablePeers(options, say));
else if (what === 'python') await runWithCleanUp(() => compareCelery(options, say));
else if (what === 'outbox') await runWithCleanUp(() => benchOutbox(options, say));
else if (what === 'events') await runWithCleanUp(() => benchEvents(Number(options.reps), say));
else if (what === 'worker') await measureWorker();
else if (what === 'failover') {
  await compareFailover(
    { rounds: Number(options.rounds), engines: (options.engines ?? 'reeve,zookeeper').split(',') },
    say,
  );
} else if (what === 'schedules') {
  await benchSchedules({ idle: Number(options.idle), due: Number(options.due) }, say);
} else if (what === 'waiting') await benchWaiting(options['at-once'].split(',').map(Number), say);
else if (what === 'scheduler') benchScheduler(say);
else if (what === 'crash') await benchCrash(Number(options.rounds), say);
else if (what === 'backlog') await benchBacklog(Number(options.tasks), say);
else if (what === 'large-values')
  await benchLargeValues({ large: Number(options.large), waiting: Number(options.tasks) }, say);
else if (what === 'sizing') await benchSizing(Number(options.tasks), say);
else if (what === 'zookeeper-heap') await benchZooKeeperHeap(Number(options.tasks), say);
else if (what === 'tenants') await benchTenants(Number(options.tasks), say);
else if (what === 'rates') await benchRates(Number(options.tasks), say);
else if (what === 'console') await benchConsole(Number(options.tasks), say);
else if (what === 'streams') await benchStreams(Number(options.rounds), say);
else if (what === 'durable') await benchDurable(Number(options.tasks), say);
else if (what === 'step-limits') await benchStepLimits(Number(options.rounds), say);
else if (what === 'check-release') await benchReleaseCheck(Number(options.tasks), say);
else if (what === 'history') {
  const sizes = { tasks: Number(options.tasks), rows: Number(options.rows), reps: Number(options.reps) };
  await benchHistory({ ...sizes, database: options.database, only: options.only?.split(',') }, say);
} else if (what === 'serve') {
  await benchServe({ reps: Number(options.reps), rounds: Number(options.rounds), only: options.only?.split(',') }, say);
} else if (what === 'tabs') await benchTabs(say);
else if (what === 'fairness') await benchFairness(Number(options.tasks), say);
else if (what === 'services') await measureServices();
else say(USAGE);

async function measureServices(): Promise<void> {
  const only = options.only?.split(',') ?? chapterNames;
  const sides = options.sides.split(',').filter((name): name is SideName => name in sideKinds);
  const unknown = only.filter((name) => !chapterNames.includes(name));
  if (unknown.length > 0 || sides.length !== options.sides.split(',').length) return say(USAGE);
  const { reps, subscribers, sessions } = options;
  const sizes = { reps: Number(reps), subscribers: Number(subscribers), sessions: Number(sessions) };
  await benchServices({ only, sides, ...sizes }, say);
}

async function runWithCleanUp(bench: () => Promise<void>): Promise<void> {
  // Exiting runs the handlers that kill the servers and delete their data.
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130));
  try {
    await bench();
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    process.stderr.write(`${error.message}\n`);
    process.exit(1);
  }
}

async function measureWorker(): Promise<void> {
  const worker = WORKER_KINDS.find((kind) => kind === options.worker);
  if (worker === undefined) return say(USAGE);
  const fleet = await Fleet.start({ masters: 1, slots: Number(options.slots), worker });
  try {
    const { submittedPerS, finishedPerS, cpuUs } = await drain(fleet, Number(options.tasks));
    const cpu = [...cpuUs].map(([name, us]) => `${name} ${us.toFixed(1)}`).join(', ');
    say(`submitted ${Math.round(submittedPerS)}/s, finished ${Math.round(finishedPerS)}/s; µs of CPU per task: ${cpu}`);
  } finally {
    await fleet.stop();
  }
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
