import { beforeAll, expect, test } from '@jest/globals';
import { silent } from '@reeve/base';
import { runHistory } from '@reeve/history';
import { connect, runWorker } from '@reeve/library';
import { runMaster } from '@reeve/master';
import { durableHandler, type Reeve, type RunContext, type TaskHandle } from '@reeve/sdk';
import { listBlobWaits } from '@reeve/tasks';
import { atTestEnd, eventually, eventuallyPasses, temporaryDirectory } from '@reeve/testkit';
import { startCoordinator } from '../../../apps/history/test/cluster.ts';

const LARGE = 'x'.repeat(300_000);
const LATER = { delay: '1h' };
const RETRIED = { retries: 1, backoffMs: 3_600_000 };

const handlers = {
  measure: (payload: string) => payload.length,
  produce: () => LARGE,
  save: (_: unknown, { save }: RunContext) => save(LARGE),
  resume: async (_: unknown, { saved, save }: RunContext) =>
    saved === undefined ? save(LARGE).then(() => Promise.reject(new RangeError('again'))) : 0,
  delegate: async (_: unknown, { submit }: RunContext) => (await submit('measure', LARGE)).result(),
  async parent(_: unknown, { submit, attempt }: RunContext) {
    await (await submit('produce', null)).result();
    if (attempt === 1) throw new RangeError('again');
  },
  listen: durableHandler({ run: async (_: unknown, { waitForSignal }) => void (await waitForSignal('go')) }),
  record: durableHandler({ run: async (_: unknown, { step }) => void (await step('large', () => LARGE)) }),
  replay: durableHandler({
    async run(_: unknown, { step, waitForSignal }) {
      await step('large', () => LARGE);
      await waitForSignal('go');
    },
  }),
  durableParent: durableHandler({
    async run(_: unknown, { submit, waitForSignal }) {
      await (await submit('produce', null, { childKey: 'a' })).result();
      await waitForSignal('go');
    },
  }),
};

interface Row {
  /** Runs while the store works. */
  readonly submit: (reeve: Reeve) => Promise<TaskHandle>;
  /** The reason that the task has once it is prepared. */
  readonly reason?: 'awaiting_signal';
}

const FLOW = { steps: { a: { task: { handler: 'measure', payload: 'a' } } } };
const ROWS: Readonly<Record<string, Row>> = {
  'download of a payload': { submit: (reeve) => reeve.submit('measure', LARGE, LATER) },
  'download of an ordered payload': { submit: (reeve) => reeve.submit('measure', LARGE, { ...LATER, unique: 'a' }) },
  'download of a workflow input': { submit: (reeve) => reeve.workflows.submit('flow', FLOW, LARGE, LATER) },
  'download of a checkpoint': { submit: (reeve) => reeve.submit('resume', null, RETRIED) },
  'download of a step result': { submit: (reeve) => reeve.submit('replay'), reason: 'awaiting_signal' },
  'download of a signal': {
    async submit(reeve) {
      const task = await reeve.submit('listen', null, LATER);
      await task.sendSignal('go', LARGE);
      return task;
    },
  },
  "download of a child's result": { submit: (reeve) => reeve.submit('parent', null, RETRIED) },
  "replay of a child's result": { submit: (reeve) => reeve.submit('durableParent'), reason: 'awaiting_signal' },
  'upload of a result': { submit: (reeve) => reeve.submit('produce', null, LATER) },
  'upload of a checkpoint': { submit: (reeve) => reeve.submit('save', null, LATER) },
  'upload of a step result': { submit: (reeve) => reeve.submit('record', null, LATER) },
  "upload of a child's payload": { submit: (reeve) => reeve.submit('delegate', null, LATER) },
};

const tasks = new Map<string, TaskHandle>();
let reeve: Reeve;
let startHistory: () => ReturnType<typeof runHistory>;

beforeAll(async () => {
  const address = `127.0.0.1:${(await startCoordinator()).port}`;
  const database = { kind: 'sqlite', directory: temporaryDirectory(), freeBytesMin: 0 } as const;
  const startWorker = () => runWorker({ connect: address, handlers, concurrency: 20, signals: [], logger: silent });
  startHistory = () => runHistory({ connect: address, database });
  const master = await runMaster({ connect: address });
  atTestEnd(() => master.stop());
  const [history, first] = [await startHistory(), await startWorker()];
  reeve = await connect({ connect: address });
  atTestEnd(() => reeve.close());
  for (const [name, { submit, reason = 'not_due' }] of Object.entries(ROWS)) {
    const task = await submit(reeve);
    await eventually(async () => (await task.describe()).reason?.code === reason, { what: `the ${name} is prepared` });
    tasks.set(name, task);
  }
  // The next worker has no value in its cache.
  await first.drain();
  await history.stop();
  const second = await startWorker();
  atTestEnd(() => second.stop());
  for (const [name, task] of tasks)
    await (ROWS[name]?.reason === undefined ? task.start() : reeve.task(task.taskId).sendSignal('go'));
});

test.each(Object.keys(ROWS))('a task reports its wait for the %s', async (name) => {
  const task = tasks.get(name) as TaskHandle;
  await eventuallyPasses(async () => {
    const { reason, waits } = await task.describe();
    expect([reason?.code, waits]).toEqual(['awaiting_blob', undefined]);
    expect(listBlobWaits(await reeve.workers())).toContain(task.taskId);
  });
});

test('status() counts the running and waiting tasks that wait for the store, until it is back', async () => {
  await eventuallyPasses(async () =>
    expect((await reeve.status()).reasons).toMatchObject([{ code: 'awaiting_blob', tasks: tasks.size }]),
  );
  const history = await startHistory();
  atTestEnd(() => history.stop());
  for (const task of tasks.values()) expect(await task.finished()).toMatchObject({ outcome: 'succeeded' });
  await eventuallyPasses(async () => expect(listBlobWaits(await reeve.workers())).toEqual([]));
});
