import { expect, test } from '@jest/globals';
import { silent } from '@reeve/base';
import { connect as openSession } from '@reeve/client';
import { runMaster } from '@reeve/master';
import { connect as connectTo, durableHandler } from '@reeve/sdk';
import { coordinatorConfig, createServer } from '@reeve/server';
import { Layout } from '@reeve/tasks';
import { atTestEnd, collectGarbage, fourLetterWord, temporaryDirectory } from '@reeve/testkit';
import { runWorker } from '../../src/worker.ts';

const STEPS = Number(process.env.RESTART_STEPS ?? 100_000);
const STEPS_PER_RUN = 100;
const RUNS = STEPS / STEPS_PER_RUN;
/** By then, the stream pages, the signal receipts and the finished children have reached their bounds. */
const WARM_RUNS = 50;
const MEASURED_RUNS = 20;

/** Each signal lists the receipts of the earlier ones, so a run sends many only until those have been measured at their bound. */
const countSignals = (run: number) => (run < WARM_RUNS + MEASURED_RUNS ? 30 : 2);

interface Size {
  readonly znodes: number;
  readonly bytes: number;
}

test(
  `one task runs ${STEPS} steps through restarts, and the coordinator's size and the heap stay level`,
  async () => {
    const config = coordinatorConfig({
      dataDirectory: temporaryDirectory(),
      host: '127.0.0.1',
      port: 0,
      extendedTypes: 'enabled',
      fourLetterWords: 'all',
    });
    const coordinator = await createServer(config, { logger: silent });
    const connect = `127.0.0.1:${coordinator.port}`;
    const client = await openSession({ servers: connect });
    /** The audit log has an entry for each signal, and a limit of its own that this test does not reach. */
    const measureAuditLog = async (): Promise<number> => {
      const { pages, page } = new Layout().auditLog;
      const names = (await client.exists(pages)) === undefined ? [] : await client.getChildren(pages);
      const stats = await Promise.all(names.map((name) => client.exists(page(name))));
      return stats.reduce((sum, stat) => sum + (stat?.dataLength ?? 0), 0);
    };
    const measure = async (): Promise<Size> => {
      const text = await fourLetterWord(coordinator.port, 'mntr');
      const read = (name: string) => Number(new RegExp(`^zk_${name}\\t(\\d+)$`, 'm').exec(text)?.[1]);
      return { znodes: read('znode_count'), bytes: read('approximate_data_size') - (await measureAuditLog()) };
    };
    const sizes: Size[] = [];
    /** Of the coordinator, the master, the worker and the client together. */
    const heapsMb: number[] = [];
    const loop = durableHandler({
      name: 'loop',
      run: async (run: number, { taskId, step, stream, submit, waitForSignal, restart }) => {
        if (run === RUNS) return run;
        await step('prepare', async () => {
          sizes[run] = await measure();
          if ((run + 1) % (RUNS / 10) === 0) {
            await collectGarbage();
            heapsMb.push(Math.round(process.memoryUsage().heapUsed / 2 ** 20));
          }
          for (let at = 0; at < countSignals(run); at += 1)
            await reeve.task(taskId).sendSignal('next', at, { id: `${run} ${at}` });
        });
        for (let at = 0; at < countSignals(run); at += 1) await waitForSignal(`next-${at}`, { signals: ['next'] });
        await Promise.all(
          Array.from({ length: STEPS_PER_RUN - 1 }, (_, at) => step(`work-${at}`, () => stream('out').write(at))),
        );
        for (const childKey of ['a', 'b', 'c']) await (await submit('child', run, { childKey })).result();
        return restart(run + 1);
      },
    });
    const master = await runMaster({ connect, retainFinishedMax: 10 });
    const worker = await runWorker({ connect, handlers: { loop, child: () => 'x'.repeat(1_000) }, signals: [] });
    const reeve = await connectTo({ connect });
    atTestEnd(async () => {
      await Promise.all([reeve.close(), client.close(), worker.stop(), master.stop()]);
      await coordinator.stop();
    });

    const task = await reeve.submit(loop, 0);
    let chunks = 0;
    for await (const event of task.stream('out')) chunks += event.type === 'chunk' ? 1 : Number.NaN;
    expect(await task.result()).toBe(RUNS);
    expect(chunks).toBe(RUNS * (STEPS_PER_RUN - 1));

    const findPeak = (some: readonly Size[]): Size => ({
      znodes: Math.max(...some.map(({ znodes }) => znodes)),
      bytes: Math.max(...some.map(({ bytes }) => bytes)),
    });
    const [early, late] = [
      findPeak(sizes.slice(WARM_RUNS, WARM_RUNS + MEASURED_RUNS)),
      findPeak(sizes.slice(-MEASURED_RUNS)),
    ];
    process.stdout.write(`${JSON.stringify({ first: sizes[0], early, late, heapsMb })}\n`);
    // Less than the children of the runs in between would add.
    expect(late.znodes).toBeLessThan(early.znodes + 120);
    expect(late.bytes).toBeLessThan(early.bytes + 100_000);
    expect(heapsMb.at(-1)).toBeLessThan((heapsMb[2] as number) + 8);
  },
  STEPS * 30,
);
