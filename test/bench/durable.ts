import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { connect as openSession } from '@reeve/client';
import { connect, type Reeve } from '@reeve/sdk';
import { Layout } from '@reeve/tasks';
import { countIn } from './child-counts.ts';
import { Fleet } from './fleet.ts';
import { median } from './median.ts';

const HANDLERS = fileURLToPath(new URL('../../bench/fixtures/durable.mjs', import.meta.url));
/** Short, alternating rounds expose both sides to the same background load. */
const STEPS = 200;
const STEP_ROUNDS = 40;
const LIMIT_STEPS = 40;
const LISTENERS = 50;
const CHILDREN = 10_000;
/** Time for idle processes to collect garbage and return memory. */
const SETTLE_MS = 45_000;

type Say = (line: string) => void;

/** Measures steps against `save()`, the memory of sleeping tasks, signal latency beside them, and replays of a fan-out. */
export async function benchDurable(sleepers: number, say: Say): Promise<void> {
  const fleet = await Fleet.start({ masters: 1, slots: 200 });
  const reeve = await connect({ connect: fleet.connect });
  try {
    await fleet.addWorker(['--handlers', HANDLERS, '--concurrency', '200']);
    await compareSteps(reeve, say);
    await measureSleepers({ fleet, reeve, sleepers }, say);
    await measureSignals(reeve, say);
    const attempts = (await (await reeve.submit('parent', { count: CHILDREN })).result()) as number;
    say(`${CHILDREN} children under all(): ${attempts - 1} replays`);
  } finally {
    await reeve.close();
    await fleet.stop();
  }
}

/** Measures consecutive steps whose limits have room, beside steps without keys. */
export async function benchStepLimits(rounds: number, say: Say): Promise<void> {
  const fleet = await Fleet.start({ masters: 1, slots: 200 });
  const reeve = await connect({ connect: fleet.connect });
  try {
    await fleet.addWorker(['--handlers', HANDLERS, '--concurrency', '200']);
    await reeve.keys.set('slots', { limit: 10 });
    await reeve.rates.set({ key: 'tokens' }, '1000000/d', { burst: 1_000_000 });
    const kinds = [
      { name: 'without keys', options: {} },
      { name: 'with a concurrency limit', options: { keys: ['slots:a'] } },
      { name: 'with a rate limit whose usage is stored', options: { keys: ['tokens:a'], cost: 100 } },
    ].map((kind) => ({ ...kind, stepMs: [] as number[] }));
    for (let round = 0; round < rounds; round += 1) {
      for (const { options, stepMs } of kinds) {
        const task = await reeve.submit('steps', { count: LIMIT_STEPS, options });
        stepMs.push(((await task.result()) as number) / LIMIT_STEPS);
      }
    }
    for (const { name, stepMs } of kinds)
      say(`a step ${name}: median ${median(stepMs).toFixed(2)} ms, slowest round ${Math.max(...stepMs).toFixed(2)} ms`);
  } finally {
    await reeve.close();
    await fleet.stop();
  }
}

/** Measures `reeve check-release` on tasks that sleep after three steps. */
export async function benchReleaseCheck(tasks: number, say: Say): Promise<void> {
  const fleet = await Fleet.start({ masters: 1, slots: 200 });
  const [reeve, session] = await Promise.all([
    connect({ connect: fleet.connect }),
    openSession({ servers: fleet.connect }),
  ]);
  try {
    await fleet.addWorker(['--handlers', HANDLERS, '--concurrency', '5000']);
    const requests = Array.from({ length: tasks }, (_, n) => ({ handler: 'order', payload: { n } }));
    for await (const _ of reeve.submitMany(requests));
    while ((await countIn(session, new Layout().retries)) < tasks) await sleep(500);
    const [startedMs, cpuBeforeS] = [performance.now(), fleet.coordinator.cpuS];
    const output = await fleet.run('check-release', [HANDLERS]);
    const seconds = (performance.now() - startedMs) / 1_000;
    say(output.trim());
    say(`check-release of ${tasks} tasks with 3 steps: ${seconds.toFixed(1)} s, ${Math.round(tasks / seconds)}/s`);
    say(`coordinator: ${(fleet.coordinator.cpuS - cpuBeforeS).toFixed(1)} s of CPU`);
  } finally {
    await Promise.all([reeve.close(), session.close()]);
    await fleet.stop();
  }
}

async function compareSteps(reeve: Reeve, say: Say): Promise<void> {
  const perS = { steps: [] as number[], saves: [] as number[] };
  for (let round = 0; round < STEP_ROUNDS; round += 1) {
    for (const handler of ['steps', 'saves'] as const) {
      const ms = (await (await reeve.submit(handler, { count: STEPS })).result()) as number;
      perS[handler].push((STEPS * 1_000) / ms);
    }
  }
  const [steps, saves] = [median(perS.steps), median(perS.saves)];
  say(
    `consecutive steps ${Math.round(steps)}/s, save() ${Math.round(saves)}/s: ${Math.round((100 * steps) / saves)} %`,
  );
}

/** The first batch warms the processes up, so that the second shows what each further sleeper costs. */
async function measureSleepers(
  { fleet, reeve, sleepers }: { readonly fleet: Fleet; readonly reeve: Reeve; readonly sleepers: number },
  say: Say,
): Promise<void> {
  const session = await openSession({ servers: fleet.connect });
  const { retries } = new Layout();
  let total = 0;
  const add = async (count: number) => {
    for await (const _ of reeve.submitMany(Array.from({ length: count }, () => ({ handler: 'sleeper' }))));
    total += count;
    while ((await countIn(session, retries)) < total) await sleep(500);
    await sleep(SETTLE_MS);
    return fleet.processes.map(({ memoryMb, cpuS }) => ({ memoryMb, cpuS }));
  };
  const before = await add(Math.ceil(sleepers / 10));
  const after = await add(sleepers);
  await session.close();
  for (const [at, { name }] of fleet.processes.entries()) {
    const [from, to] = [before[at], after[at]];
    if (from === undefined || to === undefined) continue;
    const bytes = Math.round(((to.memoryMb - from.memoryMb) * 2 ** 20) / sleepers);
    const cpuUs = Math.round(((to.cpuS - from.cpuS) * 1e6) / sleepers);
    say(
      `${name}: ${Math.round(from.memoryMb)} to ${Math.round(to.memoryMb)} MiB; ${bytes} B and ${cpuUs} µs of CPU per sleeper`,
    );
  }
  const assigned = (await reeve.workers()).reduce((sum, worker) => sum + worker.assigned, 0);
  say(`${total} sleepers, ${assigned} assignments`);
}

async function measureSignals(reeve: Reeve, say: Say): Promise<void> {
  const tasks = await Promise.all(Array.from({ length: LISTENERS }, () => reeve.submit('listener')));
  for (const task of tasks) while ((await task.describe()).retry?.suspended === undefined) await sleep(500);
  const latencies: number[] = [];
  for (const task of tasks) {
    const startedMs = performance.now();
    await task.sendSignal('go');
    await task.result();
    latencies.push(performance.now() - startedMs);
  }
  say(
    `signal to result of a suspended task: median ${median(latencies).toFixed(1)} ms, max ${Math.max(...latencies).toFixed(1)} ms`,
  );
}
