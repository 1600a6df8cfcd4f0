import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, type Reeve, runWorker } from '@reeve/library';
import { apacheZooKeeper, Engine } from '../engine.ts';
import { Measured } from '../processes.ts';

const LARGE = 'x'.repeat(200_000);
const IN_FLIGHT = 20;
const SAMPLES = 10;
/** ZooKeeper's defaults. */
const JVM_OPTIONS = ['-Xmx1000m'];
const SNAP_COUNT = 100_000;

type Say = (line: string) => void;

/**
 * Measures the live heap of a default Apache ZooKeeper under the default retention, with large payloads and results.
 * History is stopped halfway, which makes the primary keep twice as many tasks.
 */
export async function benchZooKeeperHeap(count: number, say: Say): Promise<void> {
  const [engine, dataDir] = [
    await Engine.of(apacheZooKeeper(JVM_OPTIONS)),
    mkdtempSync(join(tmpdir(), 'reeve-bench-')),
  ];
  await engine.start(SNAP_COUNT);
  const master = new Measured('master', ['master', '--connect', engine.address]);
  const history = new Measured('history', [
    'history',
    '--connect',
    engine.address,
    '--data-dir',
    dataDir,
    '--port',
    '0',
  ]);
  try {
    await Promise.all([master.logged(/elected/), history.logged(/History started/)]);
    const worker = await runWorker({ connect: engine.address, handlers: { large }, signals: [], onError: () => {} });
    const reeve = await connect({ connect: engine.address });
    const perSample = Math.ceil(count / SAMPLES);
    for (let sample = 1; sample <= SAMPLES; sample += 1) {
      const isHistoryUp = sample <= SAMPLES / 2;
      if (!isHistoryUp) await history.stop();
      await runTasks(reeve, perSample);
      say(
        `${sample * perSample} tasks, history ${isHistoryUp ? 'up' : 'down'}: live heap ${engine.measureLiveHeapMiB()} MiB`,
      );
    }
    await Promise.all([reeve.close(), worker.drain()]);
  } finally {
    await Promise.all([master.stop(), history.stop()]);
    await engine.remove();
    rmSync(dataDir, { recursive: true, force: true });
  }
}

/** Fails every fourth task, because failed tasks have a retention allowance of their own. */
function large({ n }: { readonly n: number }): string {
  if (n % 4 === 0) throw new RangeError('failed on purpose');
  return LARGE;
}

async function runTasks(reeve: Reeve, count: number): Promise<void> {
  let n = 0;
  const submitInTurn = async () => {
    while (n < count) {
      n += 1;
      await (await reeve.submit('large', { n, text: LARGE }, { retries: 0 })).finished();
    }
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, submitInTurn));
}
