import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as openSession } from '@reeve/client';
import { connect, type Reeve } from '@reeve/sdk';
import { Layout, namespaceRoot } from '@reeve/tasks';
import { temporaryDirectory } from '@reeve/testkit';
import { countIn } from './child-counts.ts';
import { Fleet } from './fleet.ts';
import { median } from './median.ts';

const SIZE = { masters: 1, slots: 1 };
const BUSY = 'busy';
/** The pause between probe tasks, which keeps their load negligible. */
const PAUSE_MS = 10;
const ALONE_MS = 4_000;
const WARM_MS = 2_000;
/** Time for cleanup from the previous phase to finish. */
const REST_MS = 2_000;

type Say = (line: string) => void;

/** Measures task latency in one namespace while a large backlog is submitted and drained in another. */
export async function benchFairness(count: number, say: Say): Promise<void> {
  const fleet = await Fleet.start(SIZE);
  const calm = await connect({ connect: fleet.connect });
  try {
    await calm.namespaces.create(BUSY);
    await fleet.addWorker();
    await tasksUntil(calm, sleep(WARM_MS));
    const phases = [
      [`${count} of another namespace are submitted`, () => submitMany(fleet, count)],
      ['they are worked off', () => workOff(fleet, count)],
    ] as const;
    for (const [what, work] of phases) {
      // The baseline is measured before each phase, because machine speed varies.
      const alone = await tasksUntil(calm, sleep(ALONE_MS));
      const taken = await tasksUntil(calm, work());
      say(`a task alone: ${inWords(alone)}`);
      say(`while ${what}: ${inWords(taken)}; ${(median(taken) / median(alone)).toFixed(1)} times as long`);
      await sleep(REST_MS);
    }
  } finally {
    await calm.close();
    await fleet.stop();
  }
}

/** Runs tasks one at a time until `end`, and returns their latencies in milliseconds. */
async function tasksUntil(reeve: Reeve, end: Promise<unknown>): Promise<readonly number[]> {
  const taken: number[] = [];
  let isOver = false;
  const ending = end.finally(() => {
    isOver = true;
  });
  while (!isOver) {
    const startedMs = performance.now();
    await (await reeve.submit('noop', null)).finished();
    taken.push(performance.now() - startedMs);
    await sleep(PAUSE_MS);
  }
  await ending;
  return taken;
}

/** Submits from a separate process, so that the measuring process is not delayed. */
async function submitMany(fleet: Fleet, count: number): Promise<void> {
  const file = join(temporaryDirectory(), 'tasks.ndjson');
  const line = JSON.stringify({ handler: 'noop', payload: { text: 'x'.repeat(180) } });
  writeFileSync(file, `${line}\n`.repeat(count));
  await fleet.run('submit', ['--from', file, '--namespace', BUSY]);
}

async function workOff(fleet: Fleet, count: number): Promise<void> {
  const session = await openSession({ servers: fleet.connect });
  await fleet.addWorker(['--slots', `${SIZE.slots}`, '--namespace', BUSY]);
  const { statuses } = new Layout(namespaceRoot({ root: new Layout().root, namespace: BUSY }));
  while ((await countIn(session, statuses)) < count) await sleep(100);
  await session.close();
}

function inWords(taken: readonly number[]): string {
  const p90 = taken.toSorted((a, b) => a - b)[Math.floor(taken.length * 0.9)] ?? 0;
  return `median ${median(taken).toFixed(1)} ms, p90 ${p90.toFixed(1)} ms (${taken.length} tasks)`;
}
