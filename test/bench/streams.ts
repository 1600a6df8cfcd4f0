import { strictEqual } from 'node:assert';
import { createHistogram } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { connect } from '@reeve/sdk';
import { Fleet } from './fleet.ts';

const HANDLERS = fileURLToPath(new URL('../../bench/fixtures/streams.mjs', import.meta.url));
const TASKS = 200;
const PAYLOAD = { chunks: 500, gapMs: 20 };
const ROUND_MS = PAYLOAD.chunks * PAYLOAD.gapMs;

/** Measures the delay from a write to its reader, and the processes' memory, while finished tasks are replaced by new ones. */
export async function benchStreams(rounds: number, say: (line: string) => void): Promise<void> {
  const fleet = await Fleet.start({ masters: 1, slots: TASKS });
  const reeve = await connect({ connect: fleet.connect });
  const delays = createHistogram();
  let isOver = false;
  const converse = async (_: unknown, index: number) => {
    await sleep((index * ROUND_MS) / TASKS);
    while (!isOver) {
      let chunks = 0;
      for await (const event of (await reeve.submit('talk', PAYLOAD, { retain: 0 })).stream<number>('tokens')) {
        chunks = event.type === 'chunk' ? chunks + 1 : 0;
        if (event.type === 'chunk') delays.record(Math.max(1, Date.now() - event.value));
      }
      strictEqual(chunks, PAYLOAD.chunks);
    }
  };
  const report = async () => {
    await sleep(ROUND_MS);
    for (let round = 1; round <= rounds; round += 1) {
      const [before, own] = [fleet.processes.map(({ cpuS }) => cpuS), process.cpuUsage()];
      delays.reset();
      await sleep(ROUND_MS);
      const toShare = (cpuS: number) => `${Math.round((cpuS * 100_000) / ROUND_MS)} % CPU`;
      const { user, system } = process.cpuUsage(own);
      const loads = fleet.processes.map(
        ({ name, memoryMb, cpuS }, at) => `${name} ${Math.round(memoryMb)} MiB ${toShare(cpuS - (before[at] ?? 0))}`,
      );
      const delay = `p50 ${delays.percentile(50)} ms, p99 ${delays.percentile(99)} ms`;
      say(
        `${Math.round((delays.count * 1_000) / ROUND_MS)} chunks/s, ${delay}; ${loads.join(', ')}, readers ${toShare((user + system) / 1e6)}`,
      );
    }
    isOver = true;
  };
  try {
    await fleet.addWorker(['--handlers', HANDLERS, '--concurrency', `${TASKS}`]);
    await Promise.all([report(), ...Array.from({ length: TASKS }, converse)]);
  } finally {
    await reeve.close();
    await fleet.stop();
  }
}
