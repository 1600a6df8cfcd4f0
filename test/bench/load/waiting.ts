import { connect, type Reeve } from '@reeve/sdk';
import { Fleet } from '../fleet.ts';

const NAP_MS = 1_000;

/** Measures the time and memory that one worker needs to run many one-second tasks concurrently. */
export async function benchWaiting(counts: readonly number[], say: (line: string) => void): Promise<void> {
  for (const worker of ['shared', 'program'] as const) await waitIn(worker, { counts, say });
}

interface Waiting {
  readonly counts: readonly number[];
  readonly say: (line: string) => void;
}

async function waitIn(kind: 'shared' | 'program', { counts, say }: Waiting): Promise<void> {
  const fleet = await Fleet.start({ masters: 1, slots: Math.max(...counts), worker: kind });
  const worker = await fleet.addWorker();
  const reeve = await connect({ connect: fleet.connect });
  try {
    await naps(reeve, 10, 1);
    for (const count of counts) {
      const startedMs = performance.now();
      await naps(reeve, count, NAP_MS);
      const tookS = ((performance.now() - startedMs) / 1_000).toFixed(2);
      say(
        `${count} tasks of ${NAP_MS / 1_000} s at once (${kind}): ${tookS} s, worker and its processes ${Math.round(worker.memoryMb)} MiB`,
      );
    }
  } finally {
    await reeve.close();
    await fleet.stop();
  }
}

async function naps(reeve: Reeve, count: number, ms: number): Promise<void> {
  const requests = Array.from({ length: count }, () => ({ handler: 'nap', payload: { ms } }));
  const results: Promise<unknown>[] = [];
  for await (const handles of reeve.submitMany(requests)) results.push(...handles.map((handle) => handle.result()));
  await Promise.all(results);
}
