import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '@reeve/testkit';
import { loadBundle } from './bundle.ts';
import { median } from './median.ts';
import { Measured } from './processes.ts';
import { PAYLOAD } from './workloads/system.ts';

const IDLE_MS = 20_000;
const SAMPLE_MS = 500;
/** The `steady` workload. */
const STEADY = { tasks: 30_000, inFlight: 50, concurrency: 100 };
/** The limit that the coordinator gets in a container of 512 MiB. */
const SMALL_MACHINE = 'coordinator: { memoryLimit: 256M }\n';
/** About the limits that V8 chooses in such a container. */
const SMALL_HEAP = '--max-old-space-size=256 --max-semi-space-size=2';

type Say = (line: string) => void;

export interface ServeBench {
  /** Starts to time. */
  readonly reps: number;
  /** Repetitions of the `steady` workload on one server. */
  readonly rounds: number;
  /** Some of `start`, `idle` and `load`. Default: all. */
  readonly only: readonly string[] | undefined;
}

interface Server {
  readonly process: Measured;
  readonly connect: string;
  readonly metrics: Request;
  readonly readyS: number;
}

/** Measures the start-up time of `reeve serve`, and its memory when idle and under load. */
export async function benchServe({ reps, rounds, only }: ServeBench, say: Say): Promise<void> {
  const isWanted = (part: string) => only?.includes(part) ?? true;
  if (isWanted('start')) {
    const starts: { readonly readyS: number; readonly cpuS: number }[] = [];
    for (let rep = 0; rep < reps; rep += 1) {
      starts.push(await withServer(async ({ readyS, process }) => ({ readyS, cpuS: process.cpuS })));
    }
    const [readyS, cpuS] = [median(starts.map((one) => one.readyS)), median(starts.map((one) => one.cpuS))];
    say(`ready after ${readyS.toFixed(2)} s, with ${cpuS.toFixed(2)} s of CPU (median of ${reps})`);
  }
  if (isWanted('idle')) await withServer((server) => measureIdle(server, say));
  if (!isWanted('load')) return;
  process.env.NODE_OPTIONS = SMALL_HEAP;
  await withServer((server) => measureLoad(server, rounds, say), SMALL_MACHINE);
}

async function withServer<T>(work: (server: Server) => Promise<T>, config?: string): Promise<T> {
  const directory = mkdtempSync(join(tmpdir(), 'reeve-bench-'));
  const file = join(directory, 'reeve.yaml');
  if (config !== undefined) writeFileSync(file, config);
  // A known port lets the components start together, as they do with the default port.
  const words = ['serve', '--data-dir', join(directory, 'data'), '--port', `${await freePort()}`, '--http-port', '0'];
  const startedMs = performance.now();
  const process = new Measured('serve', [...words, '--json', ...(config === undefined ? [] : ['--config', file])]);
  try {
    const { connect, url } = JSON.parse(await process.said(/\{"connect".*\}/)) as Record<'connect' | 'url', string>;
    const token = readFileSync(join(directory, 'data/serve/metrics-token'), 'utf8').trim();
    const metrics = new Request(`${url}/metrics`, { headers: { authorization: `Bearer ${token}` } });
    return await work({ process, connect, metrics, readyS: (performance.now() - startedMs) / 1_000 });
  } finally {
    await process.stop();
    rmSync(directory, { recursive: true, force: true });
  }
}

async function measureIdle({ process, metrics }: Server, say: Say): Promise<void> {
  await readMetric(metrics, 'reeve_component_up');
  await sleep(IDLE_MS / 2);
  const cpuBefore = process.cpuS;
  await sleep(IDLE_MS / 2);
  const percent = ((process.cpuS - cpuBefore) / (IDLE_MS / 2_000)) * 100;
  say(`idle after a scrape: ${describeMemory(process)}; ${percent.toFixed(1)} % of a core`);
}

async function measureLoad({ process, connect, metrics }: Server, rounds: number, say: Say): Promise<void> {
  const library = await loadBundle();
  let handled = 0;
  const noop = () => {
    handled += 1;
  };
  const worker = await library.runWorker({ connect, handlers: { noop }, concurrency: STEADY.concurrency, signals: [] });
  const reeve = await library.connect({ connect });
  let peakMb = 0;
  const sampling = setInterval(() => {
    peakMb = Math.max(peakMb, process.memoryMb);
  }, SAMPLE_MS);
  try {
    for (let round = 1; round <= rounds; round += 1) {
      const [startedMs, cpuBefore] = [performance.now(), process.cpuS];
      const submitShare = async () => {
        for (let sent = 0; sent < STEADY.tasks / STEADY.inFlight; sent += 1) await reeve.submit('noop', PAYLOAD);
      };
      await Promise.all(Array.from({ length: STEADY.inFlight }, submitShare));
      while (handled < round * STEADY.tasks) await sleep(10);
      const rate = Math.round(STEADY.tasks / ((performance.now() - startedMs) / 1_000));
      const cpuUs = Math.round(((process.cpuS - cpuBefore) / STEADY.tasks) * 1e6);
      say(`round ${round}: ${rate} tasks/s, ${cpuUs} µs of CPU each; ${describeMemory(process)}`);
    }
    while ((await readMetric(metrics, 'reeve_history_pending_runs')) > 0) await sleep(SAMPLE_MS);
    const archived = await readMetric(metrics, 'reeve_history_archived_total');
    const restarts = await readMetric(metrics, 'reeve_component_restarts_total');
    say(`peak ${Math.round(peakMb)} MiB; ${archived} of ${handled} tasks archived; ${restarts} restarts`);
  } finally {
    clearInterval(sampling);
    await Promise.all([worker.stop(), reeve.close()]);
  }
}

/** Shared pages count once, so the total is the PSS on a machine that runs no other Node.js process. */
function describeMemory({ memoryMb, privateMbByCommand }: Measured): string {
  const parts = [...privateMbByCommand].map(([command, mb]) => `${command} ${Math.round(mb)}`);
  return `${Math.round(memoryMb)} MiB (private: ${parts.join(', ')})`;
}

/** Returns the sum of a metric's series. */
async function readMetric(metrics: Request, name: string): Promise<number> {
  const lines = (await (await fetch(metrics)).text()).split('\n');
  return lines
    .filter((line) => line.startsWith(`${name}{`))
    .reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}
