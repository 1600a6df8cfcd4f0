import { setTimeout as sleep } from 'node:timers/promises';
import { connect as openSession } from '@reeve/client';
import { Layout } from '@reeve/tasks';
import { countIn } from '../child-counts.ts';
import { Fleet } from '../fleet.ts';
import { submit } from './drain.ts';

const AT_ONCE = 100;
/** Time for processes to finish their deferred start-up work. */
const SETTLE_MS = 30_000;
const REST_MS = 30_000;
/** How long a worker is warmed up, and how long it is then observed. */
const [WARM_MS, WATCH_MS] = [2_000, 8_000];

/** Measures the cost of an idle worker, the cost of waiting tasks, and how fast a backlog drains. */
export async function benchBacklog(count: number, say: (line: string) => void): Promise<void> {
  const fleet = await Fleet.start({ masters: 1, slots: AT_ONCE, worker: 'program' });
  const session = await openSession({ servers: fleet.connect });
  const finished = () => countIn(session, new Layout().statuses);
  try {
    const idle = await fleet.addWorker(['--slots', '4']);
    await sleep(SETTLE_MS);
    const before = idle.cpuS;
    await sleep(REST_MS);
    say(`a worker at rest: ${(((idle.cpuS - before) / REST_MS) * 100_000).toFixed(2)} % of a core`);
    await idle.stop();
    say(`${count} tasks: submitted ${Math.round(await submit(fleet, count))}/s`);
    for (const { name, memoryMb } of fleet.processes.slice(0, 2)) say(`${name}: ${Math.round(memoryMb)} MiB`);
    await fleet.addWorker();
    await sleep(WARM_MS);
    const [from, fromMs] = [await finished(), performance.now()];
    await sleep(WATCH_MS);
    const perS = ((await finished()) - from) / ((performance.now() - fromMs) / 1_000);
    say(`worked off, with all others waiting: ${Math.round(perS)}/s`);
  } finally {
    await session.close();
    await fleet.stop();
  }
}
