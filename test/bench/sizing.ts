import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { connect as openSession } from '@reeve/client';
import { connect } from '@reeve/sdk';
import { Layout } from '@reeve/tasks';
import { countIn } from './child-counts.ts';
import { Fleet } from './fleet.ts';

const HANDLERS = fileURLToPath(new URL('../../bench/fixtures/durable.mjs', import.meta.url));
/** Time for idle processes to collect garbage and return memory. */
const SETTLE_MS = 30_000;

/** How to put a task into each state, and the folder that then has a znode for it. */
const STATES = {
  waiting: { task: { handler: 'child', queue: 'unserved' }, folder: 'tasks' },
  sleeping: { task: { handler: 'sleeper' }, folder: 'retries' },
  finished: { task: { handler: 'child' }, folder: 'statuses' },
} as const;

/** Measures the resident memory that a task without a payload adds to the coordinator and the master. */
export async function benchSizing(count: number, say: (line: string) => void): Promise<void> {
  const states = Object.keys(STATES) as (keyof typeof STATES)[];
  for (const line of await Promise.all(states.map((state) => measure(state, count)))) say(line);
}

/** The first batch warms the processes up, so that the second shows what each further task costs. */
async function measure(state: keyof typeof STATES, count: number): Promise<string> {
  const { task, folder } = STATES[state];
  const fleet = await Fleet.start({ masters: 1, slots: 200, retainMax: 2 * count });
  const [reeve, session] = [await connect({ connect: fleet.connect }), await openSession({ servers: fleet.connect })];
  let total = 0;
  const add = async (more: number) => {
    for await (const _ of reeve.submitMany(Array.from({ length: more }, () => task)));
    total += more;
    while ((await countIn(session, new Layout()[folder])) < total) await sleep(500);
    await sleep(SETTLE_MS);
    return fleet.processes.slice(0, 2).map(({ name, memoryMb }) => ({ name, memoryMb }));
  };
  try {
    await fleet.addWorker(['--handlers', HANDLERS, '--concurrency', '200']);
    const before = await add(Math.ceil(count / 5));
    const costs = (await add(count)).map(({ name, memoryMb }, at) => {
      const fromMb = before[at]?.memoryMb ?? 0;
      const bytes = Math.round(((memoryMb - fromMb) * 2 ** 20) / count);
      return `${name} ${bytes} B per task (${Math.round(fromMb)} to ${Math.round(memoryMb)} MiB)`;
    });
    return `${state}: ${costs.join(', ')}`;
  } finally {
    await Promise.all([reeve.close(), session.close()]);
    await fleet.stop();
  }
}
