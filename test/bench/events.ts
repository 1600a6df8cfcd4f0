import { pathToFileURL } from 'node:url';
import { eachLimited } from '@reeve/base';
import type { Reeve } from '@reeve/library';
import { median } from './median.ts';
import { ProcessGroup } from './workloads/process-group.ts';
import { ReeveSystem } from './workloads/reeve-system.ts';
import { PAYLOAD } from './workloads/system.ts';

const SUBSCRIBERS = ['first', 'second', 'third'];

/** The calls of a round, by the number of calls in flight. */
const COUNTS = new Map([
  [1, 500],
  [50, 5_000],
]);

const WAYS: Readonly<Record<string, (reeve: Reeve) => Promise<unknown>>> = {
  'Three submits at once': (reeve) => Promise.all(SUBSCRIBERS.map((name) => reeve.submit(name, PAYLOAD))),
  'An emit': (reeve) => reeve.emit('happened', PAYLOAD),
  'An emit with an `id`': (reeve) => reeve.emit('happened', PAYLOAD, { id: crypto.randomUUID() }),
};

interface Figure {
  readonly rate: number;
  readonly cpuUs: number;
}

/** Compares an emit to three subscribers with three submits, until all tasks have run. The ways take turns on one cluster. */
export async function benchEvents(reps: number, say: (line: string) => void): Promise<void> {
  const { connect, handler, runWorker }: typeof import('@reeve/library') = await import(
    pathToFileURL('dist/index.js').href
  );
  const group = new ProcessGroup();
  const address = await new ReeveSystem(process.cwd(), 'one').serve(group);
  let done = 0;
  const run = () => {
    done += 1;
  };
  const handlers = Object.fromEntries(SUBSCRIBERS.map((name) => [name, handler({ on: 'happened', run })]));
  const worker = await runWorker({ connect: address, handlers, concurrency: 100, signals: [] });
  const reeve = await connect({ connect: address });
  const readCpuS = () => Object.values(group.readCpuS()).reduce((sum, one) => sum + one);
  const measure = async (
    send: (reeve: Reeve) => Promise<unknown>,
    inFlight: number,
    count: number,
  ): Promise<Figure> => {
    const [startMs, startCpuS, target] = [performance.now(), readCpuS(), done + count * SUBSCRIBERS.length];
    await eachLimited(Array(count).keys(), inFlight, async () => void (await send(reeve)));
    await group.until('the tasks', () => done === target);
    return { rate: (1_000 * count) / (performance.now() - startMs), cpuUs: (1e6 * (readCpuS() - startCpuS)) / count };
  };
  say('| Call | In flight | Calls/s | CPU µs per call |\n|---|---|---|---|');
  for (const [inFlight, count] of COUNTS) {
    const figures = new Map<string, Figure[]>();
    for (let rep = 0; rep <= reps; rep += 1)
      for (const [name, send] of Object.entries(WAYS))
        figures.getOrInsert(name, []).push(await measure(send, inFlight, count));
    // The first round warms up.
    for (const [name, [, ...rounds]] of figures) {
      const [rate, cpuUs] = (['rate', 'cpuUs'] as const).map((key) =>
        Math.round(median(rounds.map((one) => one[key]))),
      );
      say(`| ${name} | ${inFlight} | ${rate} | ${cpuUs} |`);
    }
  }
  await reeve.close();
  await worker.stop();
  await group.stop();
}
