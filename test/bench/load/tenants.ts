import { setTimeout as sleep } from 'node:timers/promises';
import { connect, type Reeve, type SubmitHandlerOptions, type TaskRequest } from '@reeve/sdk';
import { Fleet } from '../fleet.ts';

const SLOTS = 10;
const BACKLOG_TASK_MS = 250;
const SHARED_TASK_MS = 40;
const SHARED_TASKS = 1_200;
const SETTLE_MS = 3_000;

type Say = (line: string) => void;

/** Measures priorities and fair scheduling behind a backlog of one tenant, and the shares that weights give. */
export async function benchTenants(count: number, say: Say): Promise<void> {
  await withCluster((fleet, reeve) => measureBacklog({ fleet, reeve, count }, say));
  await withCluster((fleet, reeve) => measureWeights(fleet, reeve, say));
}

async function withCluster(measure: (fleet: Fleet, reeve: Reeve) => Promise<void>): Promise<void> {
  const fleet = await Fleet.start({ masters: 1, slots: SLOTS, worker: 'shared' });
  const reeve = await connect({ connect: fleet.connect });
  try {
    await measure(fleet, reeve);
  } finally {
    await reeve.close();
    await fleet.stop();
  }
}

interface Backlog {
  readonly fleet: Fleet;
  readonly reeve: Reeve;
  readonly count: number;
}

async function measureBacklog({ fleet, reeve, count }: Backlog, say: Say): Promise<void> {
  await fleet.addWorker();
  const request: TaskRequest = { handler: 'nap', payload: { ms: BACKLOG_TASK_MS }, fairnessKey: 'large' };
  for await (const handles of reeve.submitMany(repeat(request, count))) void handles;
  say(`${count} tasks of one tenant wait for ${SLOTS} slots, one of which is free every ${BACKLOG_TASK_MS / SLOTS} ms`);
  const probe = async (primary: Fleet['coordinator']) => {
    await sleep(SETTLE_MS);
    say(`  an urgent task finished after ${await timeTask(reeve, { fairnessKey: 'large', priority: 100 })} ms`);
    say(`  a task of another tenant finished after ${await timeTask(reeve, { fairnessKey: 'small' })} ms`);
    const memory = `${Math.round(primary.memoryMb)} MiB, at most ${Math.round(primary.peakMb)} MiB`;
    say(`  primary: ${memory}; ${primary.cpuS.toFixed(1)} s of CPU`);
  };
  const first = fleet.processes[1] as Fleet['coordinator'];
  await probe(first);
  await first.stop();
  const next = await fleet.addMaster('primary');
  say('while a new primary reads the backlog');
  await probe(next);
  // Reading has ended when the primary is nearly idle.
  for (let before = 0; next.cpuS - before > 0.15; await sleep(SETTLE_MS)) before = next.cpuS;
  say('after it has read the backlog');
  await probe(next);
}

function* repeat<T>(item: T, count: number): Iterable<T> {
  for (let n = 0; n < count; n += 1) yield item;
}

async function timeTask(reeve: Reeve, options: SubmitHandlerOptions): Promise<number> {
  const startedMs = performance.now();
  await (await reeve.submit('noop', null, options)).finished();
  return Math.round(performance.now() - startedMs);
}

/** The tenants use different handlers. Only the time in which both wait counts. */
async function measureWeights(fleet: Fleet, reeve: Reeve, say: Say): Promise<void> {
  await reeve.weights.set('heavy', 3);
  const submit = (fairnessKey: string, handler: string) =>
    reeve.submitAll(repeat({ handler, payload: { ms: SHARED_TASK_MS }, fairnessKey }, SHARED_TASKS));
  const [light, heavy] = [await submit('light', 'nap'), await submit('heavy', 'doze')];
  await fleet.addWorker();
  const finishes = await Promise.all([heavy, light].map((tasks) => Promise.all(tasks.map((task) => task.finished()))));
  const endedAt = Math.max(...(finishes[0] ?? []).map(({ finishedAt }) => finishedAt));
  const [heavyMs = 0, lightMs = 0] = finishes.map((statuses) =>
    statuses
      .filter(({ finishedAt }) => finishedAt <= endedAt)
      .reduce((sum, { finishedAt, startedAt = finishedAt }) => sum + finishedAt - startedAt, 0),
  );
  say(`weights 3:1 across two handlers: ${((100 * heavyMs) / (heavyMs + lightMs)).toFixed(1)} % of the slot time`);
}
