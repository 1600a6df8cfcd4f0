import { afterEach, beforeAll, expect, jest, test } from '@jest/globals';
import { CodedError, deferred, silent } from '@reeve/base';
import { connect, monotonicClock } from '@reeve/client';
import { WorkerStore } from '@reeve/task-store';
import { decodeWorker, type WorkerRecord } from '@reeve/tasks';
import { atTestEnd, type Engine, eventually, startFaultProxy, startReeveCoordinator } from '@reeve/testkit';
import { runInProcess } from '../src/in-process/run-in-process.ts';
import { WorkerRegistration } from '../src/session/worker-registration.ts';

class InjectedError extends CodedError<{ readonly code: string }> {}

let coordinator: Engine;

beforeAll(async () => {
  coordinator = await startReeveCoordinator();
});

afterEach(() => {
  jest.restoreAllMocks();
});

/** Lets the next call of `method` reach the coordinator, and replaces its reply with an error. */
function loseReply(method: 'register' | 'announcedAt', code: string): void {
  const original = WorkerStore.prototype[method] as (...args: unknown[]) => Promise<unknown>;
  jest.spyOn(WorkerStore.prototype, method).mockImplementationOnce(async function (this: WorkerStore, ...args) {
    await original.apply(this, args);
    throw new InjectedError({ code }, 'injected');
  });
}

const start = (root: string) =>
  runInProcess({ connect: coordinator.address, root, handlers: { noop() {} }, signals: [] });

test.each([
  ['register', 'connection_loss'],
  ['register', 'session_expired'],
  ['announcedAt', 'connection_loss'],
] as const)('a starting worker registers exactly once although %s() fails with %s', async (method, code) => {
  const root = `/${method}-${code}`;
  loseReply(method, code);
  const worker = await start(root);
  const client = await connect({ servers: coordinator.address });
  atTestEnd(() => client.close());
  expect(await client.getChildren(`${root}/workers`)).toEqual([worker.workerId]);
  expect(worker.report().state).toBe('working');
  await worker.stop();
});

test('a starting worker gives up when it is not authorized to register', async () => {
  loseReply('register', 'no_auth');
  await expect(start('/refused')).rejects.toBeInstanceOf(Error);
  expect(WorkerStore.prototype.register).toHaveBeenCalledTimes(1);
});

test('later writes correct a clock that was read from a slow reply, by at most the duration of that reply', async () => {
  let ownMs = 0;
  jest.spyOn(monotonicClock, 'now').mockImplementation(() => ownMs);
  const update = async () => {
    ownMs += 80;
  };
  const store = { update, announcedAt: async () => 5_000 } as unknown as WorkerStore;
  const buildRecord = () => ({}) as WorkerRecord;
  const registration = new WorkerRegistration({ store, kind: 'remote', buildRecord, logger: silent });
  await registration.open();
  const observe = (theirMs: number) => {
    registration.observeTime(theirMs);
    return [registration.clock.now(), registration.lagMs];
  };
  expect([4_000, 5_060, 9_000].map(observe)).toEqual([
    [5_000, 80],
    [5_060, 20],
    [5_080, 0],
  ]);
});

test('a worker accepts no tasks if its connection breaks before the reply to its registration', async () => {
  const proxy = await startFaultProxy(coordinator.port);
  const { register } = WorkerStore.prototype;
  const [isCut, mayContinue] = [deferred<string>(), deferred()];
  jest.spyOn(WorkerStore.prototype, 'register').mockImplementationOnce(async function (this: WorkerStore, record) {
    await register.call(this, record);
    await proxy.refuse();
    isCut.resolve(`/early/workers/${this.workerId}`);
    await mayContinue.promise;
  });
  const starting = runInProcess({ connect: proxy.address, root: '/early', handlers: { noop() {} }, signals: [] });
  const client = await connect({ servers: coordinator.address });
  atTestEnd(() => client.close());
  const path = await isCut.promise;
  const reaches = (phase: string) =>
    eventually(async () => decodeWorker((await client.getData(path)).data).phase === phase, { what: phase });
  await reaches('draining');
  await proxy.accept();
  mayContinue.resolve();
  const worker = await starting;
  await reaches('accepting');
  await worker.stop();
});

test('a worker accepts no tasks while its connection is broken, each time', async () => {
  const proxy = await startFaultProxy(coordinator.port);
  const setWill = jest.spyOn(WorkerStore.prototype, 'setWill');
  const worker = await runInProcess({ connect: proxy.address, root: '/will', handlers: { noop() {} }, signals: [] });
  const client = await connect({ servers: coordinator.address });
  atTestEnd(() => client.close());
  const path = `/will/workers/${worker.workerId}`;
  const reaches = (phase: string) =>
    eventually(async () => decodeWorker((await client.getData(path)).data).phase === phase, { what: phase });
  for (let round = 0; round < 2; round += 1) {
    await setWill.mock.results.at(-1)?.value;
    await proxy.refuse();
    await reaches('draining');
    await proxy.accept();
    await reaches('accepting');
  }
  await worker.stop();
});

test('a registration withdraws a slot only if it was gone for a whole delay', async () => {
  const published: number[] = [];
  const update = async (record: WorkerRecord) => void published.push(record.slots);
  const store = { update, announcedAt: async () => undefined } as unknown as WorkerStore;
  let slots = 1;
  const source = { buildRecord: () => ({ slots }) as WorkerRecord, countSlots: () => slots };
  const registration = new WorkerRegistration({ ...source, store, kind: 'remote', logger: silent });
  await registration.open();
  jest.useFakeTimers();
  try {
    for (const changes of [[2], [1, 2, 1], [2, 1], []]) {
      for (slots of changes) registration.changedSoon();
      jest.runOnlyPendingTimers();
    }
    expect(published).toEqual([1, 2, 2, 2, 1]);
    expect(jest.getTimerCount()).toBe(0);
  } finally {
    jest.useRealTimers();
  }
});
