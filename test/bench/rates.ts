import { setTimeout as sleep } from 'node:timers/promises';
import { connect, type Reeve, type TaskRequest } from '@reeve/sdk';
import { Fleet } from './fleet.ts';
import type { Measured } from './processes.ts';

const SLOTS = 500;
const POLL_MS = 3_000;
const IDLE_MS = 20_000;

type Say = (line: string) => void;

/** Measures an idle primary while `count` keys each have an empty bucket and a waiting task, also after a failover. */
export async function benchRates(count: number, say: Say): Promise<void> {
  const fleet = await Fleet.start({ masters: 1, slots: SLOTS, worker: 'shared' });
  const reeve = await connect({ connect: fleet.connect });
  try {
    await fleet.addWorker();
    await reeve.rates.set({ key: 'api' }, '1/h');
    const first = fleet.processes[1] as Measured;
    for await (const handles of reeve.submitMany(twoPerKey(count))) void handles;
    await waitUntilIdle(first);
    say(`${count} keys limited to 1/h, with two tasks each: ${await countTasks(reeve)}`);
    await measureIdle(first, say);
    await first.stop();
    const next = await fleet.addMaster('primary');
    await waitUntilIdle(next);
    say(`after a failover: ${await countTasks(reeve)}`);
    await measureIdle(next, say);
  } finally {
    await reeve.close();
    await fleet.stop();
  }
}

function* twoPerKey(count: number): Iterable<TaskRequest> {
  for (let n = 0; n < 2 * count; n += 1) yield { handler: 'noop', payload: null, keys: [`api:${n % count}`] };
}

async function countTasks(reeve: Reeve): Promise<string> {
  const { tasks } = await reeve.status();
  return `${tasks.waiting} waiting, ${tasks.running} running`;
}

async function waitUntilIdle(primary: Measured): Promise<void> {
  for (let before = -1; primary.cpuS - before > 0.1; await sleep(POLL_MS)) before = primary.cpuS;
}

async function measureIdle(primary: Measured, say: Say): Promise<void> {
  const before = primary.cpuS;
  await sleep(IDLE_MS);
  const percent = (100 * (primary.cpuS - before)) / (IDLE_MS / 1_000);
  say(
    `  primary: ${percent.toFixed(2)} % of a core while idle, ${before.toFixed(1)} s of CPU before, ${Math.round(primary.memoryMb)} MiB`,
  );
}
