import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eachLimited } from '@reeve/base';
import { connect as openSession } from '@reeve/client';
import { ConfigPublisher } from '@reeve/configuration';
import { connect, type Reeve } from '@reeve/sdk';
import { Fleet } from './fleet.ts';

const SLOTS = 8;
const FILE_PAIRS_MAX = 300;
/** About 1 MB, in records like those of an API response. */
const DOCUMENT = Array.from({ length: 5_000 }, (_, id) => ({
  id,
  name: `item ${id}`,
  text: 'lorem ipsum '.repeat(14),
}));

/** Measures tasks with 1 MB payloads and results, and the coordinator memory that `storage/inlineMax` saves. */
export async function benchLargeValues(
  { large, waiting }: { readonly large: number; readonly waiting: number },
  say: (line: string) => void,
): Promise<void> {
  const pairs = Math.min(large, FILE_PAIRS_MAX);
  say(`write, sync, read and parse two files: ${(pairs / timeFiles(2 * pairs)).toFixed(1)}/s`);
  await withCluster(async (fleet, reeve) => {
    await fleet.addWorker();
    const run = (payload: unknown) =>
      eachLimited(
        Array(large).keys(),
        2 * SLOTS,
        async () => void (await (await reeve.submit('echo', payload)).result()),
      );
    // Keeps the coordinator's warm-up out of its growth.
    await run(null);
    const [beforeMb, startMs] = [fleet.coordinator.memoryMb, performance.now()];
    await run(DOCUMENT);
    say(`${large} tasks: ${((1_000 * large) / (performance.now() - startMs)).toFixed(1)}/s`);
    say(`the coordinator grew by ${(fleet.coordinator.memoryMb - beforeMb).toFixed(1)} MiB`);
    for (const { name, peakMb, cpuS } of fleet.processes)
      say(`${name}: peak ${Math.round(peakMb)} MiB, ${cpuS.toFixed(1)} s of CPU`);
    say(`producer: peak ${Math.round(process.resourceUsage().maxRSS / 1024)} MiB`);
  });
  for (const inlineMax of ['256K', '1K']) {
    await withCluster(async (fleet, reeve) => {
      const session = await openSession({ servers: fleet.connect });
      await new ConfigPublisher(session, { path: '/reeve/config', author: 'bench' }).publish({
        set: { 'storage/inlineMax': inlineMax },
      });
      await session.close();
      const [beforeMb, startMs] = [fleet.coordinator.memoryMb, performance.now()];
      await reeve.submitAll(Array(waiting).fill({ handler: 'echo', payload: 'x'.repeat(10_000) }));
      const perS = Math.round((1_000 * waiting) / (performance.now() - startMs));
      say(
        `inlineMax=${inlineMax}: ${waiting} tasks of 10 KB, submitted at ${perS}/s, add ${Math.round(fleet.coordinator.memoryMb - beforeMb)} MiB`,
      );
    });
  }
}

async function withCluster(measure: (fleet: Fleet, reeve: Reeve) => Promise<void>): Promise<void> {
  const fleet = await Fleet.start({ masters: 1, slots: SLOTS, worker: 'program' });
  try {
    await fleet.addHistory();
    const reeve = await connect({ connect: fleet.connect });
    await measure(fleet, reeve).finally(() => reeve.close());
  } finally {
    await fleet.stop();
  }
}

/** Returns seconds. */
function timeFiles(count: number): number {
  const directory = mkdtempSync(join(tmpdir(), 'reeve-bench-'));
  const startMs = performance.now();
  try {
    for (let at = 0; at < count; at += 1) {
      writeFileSync(join(directory, `${at}`), JSON.stringify(DOCUMENT), { flush: true });
      JSON.parse(readFileSync(join(directory, `${at}`), 'utf8'));
    }
    return (performance.now() - startMs) / 1_000;
  } finally {
    rmSync(directory, { recursive: true });
  }
}
