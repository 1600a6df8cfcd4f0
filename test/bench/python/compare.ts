import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { accepts, freePort } from '@reeve/testkit';
import { CHECKOUT } from '../bundle.ts';
import { parseCount, parseList } from '../flags.ts';
import { median } from '../median.ts';
import { readFamilyCpuS } from '../processes.ts';
import { BullMqSystem } from '../workloads/bullmq-system.ts';
import { ProcessGroup } from '../workloads/process-group.ts';
import { ReeveSystem } from '../workloads/reeve-system.ts';
import { formatCells, formatHeader, formatRatio, formatValue } from '../workloads/table.ts';

/** Both systems run on the interpreter that has Celery. */
const PYTHON = process.env.REEVE_PYTHON ?? '/usr/bin/python3';
const DIRECTORY = join(CHECKOUT, 'test/bench/python');
const WORKLOADS = ['steady', 'bulk', 'step'] as const;
const POOLS = ['gevent', 'prefork', 'threads'] as const;
/** Celery's worker stalls when it runs out of prefetched tasks, which its default of 4 per slot allows. */
const PREFETCH_MULTIPLIER = 0;

type Workload = (typeof WORKLOADS)[number];
type Environment = Readonly<Record<string, string | undefined>>;

interface PythonFlags {
  readonly reps: string;
  readonly count: string;
  readonly concurrency: string;
  readonly pool: string;
  readonly only?: string | undefined;
}

interface Sizes {
  readonly count: number;
  readonly concurrency: number;
}

/** A running system with its worker. */
interface Side {
  readonly group: ProcessGroup;
  readonly module: string;
  readonly env: Environment;
  readonly worker: ChildProcess;
}

interface Figure {
  readonly value: number;
  /** Microseconds of CPU per task or step, by role. */
  readonly cpuUs: Readonly<Record<string, number>>;
}

/**
 * `steady` submits each task by itself from as many threads as the worker has slots. `bulk` submits a list from one thread,
 * which Celery can only send task by task. `step` has no counterpart in Celery.
 */
export async function compareCelery(flags: PythonFlags, say: (line: string) => void): Promise<void> {
  const reps = parseCount('--reps', flags.reps);
  const sizes = {
    count: parseCount('--count', flags.count),
    concurrency: parseCount('--concurrency', flags.concurrency),
  };
  const workloads = parseList('--only', flags.only ?? WORKLOADS.join(), WORKLOADS);
  const [pool = 'threads'] = parseList('--pool', flags.pool, POOLS);
  if (spawnSync(PYTHON, ['-c', `import celery, redis${pool === 'gevent' ? ', gevent' : ''}`]).status !== 0)
    throw new RangeError(
      'Run: apt-get install python3-celery python3-redis python3-hiredis python3-gevent redis-server',
    );
  const groups = [new ProcessGroup(), new ProcessGroup()] as const;
  try {
    const [reeve, celery] = await Promise.all([startReeve(groups[0], sizes), startCelery(groups[1], sizes, pool)]);
    const notes: string[] = [];
    say(formatHeader(['Workload', `Celery (${pool})`, 'Reeve', 'Ratio']));
    for (const workload of workloads) {
      const [own, other]: [Figure[], Figure[]] = [[], []];
      for (let rep = 0; rep < reps; rep += 1) {
        own.push(await measure(reeve, workload, sizes));
        if (workload !== 'step') other.push(await measure(celery, workload, sizes));
      }
      say(formatWorkload(workload, own, other));
      notes.push(describeCpu(`${workload}, Reeve`, own));
      if (other.length > 0) notes.push(describeCpu(`${workload}, Celery`, other));
    }
    for (const line of ['', 'µs of CPU per task or step:', ...notes]) say(line);
    await Promise.all([reeve, celery].map(({ worker }) => stopWorker(worker)));
  } finally {
    await Promise.all(groups.map((group) => group.stop()));
  }
}

async function startReeve(group: ProcessGroup, { concurrency }: Sizes): Promise<Side> {
  const connect = ['--connect', await new ReeveSystem(CHECKOUT, 'one').serve(group)];
  const [cli, port] = [join(CHECKOUT, 'bin/reeve.js'), await freePort()];
  group.spawn('master', [process.execPath, cli, 'console', ...connect, '--port', `${port}`, '--shared-key']);
  const create = [cli, 'token', 'create', 'bench', '--may', 'read,payloads,submit,work', ...connect];
  const key = execFileSync(process.execPath, create, { encoding: 'utf8', stdio: 'pipe' }).trim();
  await group.until('the console', () => accepts(port));
  const env = toEnvironment({ REEVE_CONSOLE: `http://127.0.0.1:${port}/#key=${key}` });
  const argv = [PYTHON, '-m', 'reeve_tasks', 'worker', 'reeve_app', '--concurrency', `${concurrency}`];
  return { group, module: 'reeve_app', env, worker: group.spawn('worker', argv, { env, cwd: DIRECTORY }) };
}

async function startCelery(group: ProcessGroup, { concurrency }: Sizes, pool: string): Promise<Side> {
  const port = await new BullMqSystem('', 'redis').serve(group);
  const env = toEnvironment({ REDIS_URL: `redis://127.0.0.1:${port}`, PREFETCH: `${PREFETCH_MULTIPLIER}` });
  const quiet = ['--without-gossip', '--without-mingle', '--without-heartbeat'];
  const argv = [PYTHON, '-m', 'celery', '-A', 'celery_app', 'worker', '-P', pool, '-c', `${concurrency}`, ...quiet];
  // SIGKILL would orphan the processes of the prefork pool.
  const worker = group.spawn('worker', argv, { env, cwd: DIRECTORY, killSignal: 'SIGQUIT' });
  return { group, module: 'celery_app', env, worker };
}

function toEnvironment(own: Environment): Environment {
  return { ...process.env, PYTHONPATH: join(CHECKOUT, 'clients/python/src'), PYTHONDONTWRITEBYTECODE: '1', ...own };
}

async function stopWorker(worker: ChildProcess): Promise<void> {
  if (worker.kill('SIGTERM')) await once(worker, 'exit');
}

async function measure({ group, module, env, worker }: Side, workload: Workload, sizes: Sizes): Promise<Figure> {
  const args = ['driver.py', module, workload, `${sizes.count}`, `${sizes.concurrency}`];
  const driver = spawn(PYTHON, args, { env, cwd: DIRECTORY, stdio: ['ignore', 'pipe', 'inherit'] });
  const readCpuS = () => {
    const { server, master } = group.readCpuS();
    const [producer = 0, handlers = 0] = [driver, worker].map(({ pid = 0 }) => readFamilyCpuS(pid));
    return { producer, worker: handlers, servers: server + master };
  };
  const readings: ReturnType<typeof readCpuS>[] = [];
  for await (const line of createInterface(driver.stdout)) {
    const { value, operations = 1 } = JSON.parse(line) as { readonly value?: number; readonly operations?: number };
    const [before, after] = readings;
    if (value === undefined || before === undefined || after === undefined) readings.push(readCpuS());
    else {
      const toUs = (role: keyof typeof before) => ((after[role] - before[role]) / operations) * 1e6;
      return { value, cpuUs: { producer: toUs('producer'), worker: toUs('worker'), servers: toUs('servers') } };
    }
  }
  throw new RangeError(`The workload ${workload} of ${module} has failed`);
}

function formatWorkload(workload: Workload, own: readonly Figure[], other: readonly Figure[]): string {
  const [reeve, celery] = [own.map(({ value }) => value), other.map(({ value }) => value)];
  if (workload === 'step') return formatCells(['`step`', '', formatValue(median(reeve), 'ms'), '']);
  const rates = [celery, reeve].map((values) => formatValue(median(values), '/s'));
  return formatCells([`\`${workload}\``, ...rates, formatRatio(reeve, celery, '/s')]);
}

function describeCpu(title: string, figures: readonly Figure[]): string {
  const roles = Object.keys(figures[0]?.cpuUs ?? {});
  const parts = roles.map((role) => `${role} ${Math.round(median(figures.map(({ cpuUs }) => cpuUs[role] ?? 0)))}`);
  return `${title}: ${parts.join(', ')}`;
}
