import { expect, test } from '@jest/globals';
import { silent } from '@reeve/base';
import { connect as connectClient } from '@reeve/client';
import { type HistoryOptions, runHistory } from '@reeve/history';
import { connect, runWorker } from '@reeve/library';
import { runMaster } from '@reeve/master';
import { durableHandler } from '@reeve/sdk';
import { HistoryStore, listBlobProblems } from '@reeve/task-store';
import { atTestEnd, eventuallyPasses, startReeveEnsemble, temporaryDirectory } from '@reeve/testkit';
import { FakeS3 } from '../../../apps/history/test/fake-s3.ts';

const LARGE = 'x'.repeat(300_000);

test('with several coordinators, history stores no blob on its own disk, and finished work waits for a store', async () => {
  const ensemble = await startReeveEnsemble({ participants: 2, faults: 'none' });
  const admin = await connectClient({ servers: ensemble.connect });
  atTestEnd(() => admin.close());
  await admin.create('/chroot', null);
  const address = `${ensemble.connect}/chroot`;
  const database = { kind: 'sqlite', directory: temporaryDirectory(), freeBytesMin: 0 } as const;
  const master = await runMaster({ connect: address });
  atTestEnd(() => master.stop());
  let history = await runHistory({ connect: address, database, trustsDisk: true });
  atTestEnd(() => history.stop());
  const restartHistory = async (options: Partial<HistoryOptions>) => {
    await history.stop();
    history = await runHistory({ connect: address, database, ...options });
  };
  const reeve = await connect({ connect: address });
  atTestEnd(() => reeve.close());
  const earlier = await reeve.submit('measure', LARGE);
  await restartHistory({});

  const runs: string[] = [];
  const produce = (name: string) => runs.push(name) && LARGE;
  const handlers = {
    measure: (text: string) => text.length,
    result: () => produce('result'),
    step: durableHandler({ run: async (_: unknown, { step }) => `${await step('a', () => produce('step'))}`.length }),
    child: durableHandler({
      run: async (_: unknown, { submit }) => (await submit('measure', LARGE, { childKey: 'a' })).result(),
    }),
  };
  const worker = await runWorker({ connect: address, handlers, concurrency: 4, signals: [], logger: silent });
  atTestEnd(() => worker.stop());
  expect(await earlier.result()).toBe(LARGE.length);

  const message = expect.stringMatching(/S3.*PostgreSQL/);
  await expect(reeve.submit('measure', LARGE)).rejects.toMatchObject({ code: 'invalid_task', message });
  const tasks = await Promise.all(['result', 'step', 'child'].map((handler) => reeve.submit(handler, null)));
  await expect(tasks[1]?.sendSignal('go', LARGE)).rejects.toMatchObject({ code: 'invalid_argument', message });
  await eventuallyPasses(async () => {
    for (const task of tasks) expect(await task.describe()).toMatchObject({ reason: { code: 'awaiting_blob' } });
    const { servers = [] } = (await new HistoryStore(admin, '/chroot/reeve').read()) ?? {};
    expect(listBlobProblems({ servers })).toMatchObject([{ code: 'blob_store_unreplicated', advice: message }]);
  });

  await restartHistory({ s3: (await FakeS3.start()).locate() });
  expect(await Promise.all(tasks.map((task) => task.result()))).toEqual([LARGE, LARGE.length, LARGE.length]);
  expect(runs.toSorted()).toEqual(['result', 'step']);
}, 120_000);
