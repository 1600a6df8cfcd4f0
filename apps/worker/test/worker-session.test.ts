import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { connect } from '@reeve/client';
import { completeOptions, WorkerSession } from '@reeve/execution';
import { initialise, TaskStore, WorkerStore } from '@reeve/task-store';
import {
  decodeStatus,
  encodeAssignment,
  encodeRecord,
  Layout,
  newTaskId,
  SPEC_DEFAULTS,
  type TaskId,
  type TaskSpec,
} from '@reeve/tasks';
import {
  atTestEnd,
  behind,
  type Engine,
  eventually,
  startFaultProxy,
  startReeveCoordinator,
  temporaryDirectory,
} from '@reeve/testkit';
import { createProcessPool } from '../src/executors/process-pool.ts';
import { IGNORED_EVENTS } from './pool/pool-events.ts';
import { fixture } from './pool/pool-harness.ts';

jest.setTimeout(60_000);

const WORKER = 'w';

const CANCELLED = encodeAssignment({ attempt: 1, workersLost: 0, repeat: 'repeatable', cancel: 'requested' });

let coordinator: Engine;

beforeAll(async () => {
  coordinator = await startReeveCoordinator();
});

/** Blocks callers of `pass` while it is shut. */
class Gate {
  #opened = deferred();
  #reached = deferred();

  constructor() {
    this.open();
  }

  /** Resolves when a caller is blocked. */
  shut(): Promise<void> {
    [this.#opened, this.#reached] = [deferred(), deferred()];
    return this.#reached.promise;
  }

  open(): void {
    this.#opened.resolve();
  }

  readonly pass = (): Promise<void> => {
    this.#reached.resolve();
    return this.#opened.promise;
  };
}

/**
 * Starts a session behind a fault proxy. Gates can delay its writes, and the replies to its writes, reads and listings.
 */
async function begin(modules: readonly string[] = []) {
  const layout = new Layout(`/session-${randomBytes(4).toString('hex')}`);
  const proxy = await startFaultProxy(coordinator.port);
  const open = (servers: string) => connect({ servers, sessionTimeoutMs: 30_000 });
  const [direct, client] = await Promise.all([open(coordinator.address), open(proxy.address)]);
  await initialise(direct, layout);
  await direct.create(layout.batchesOf(WORKER), null);
  const gates = { handBack: new Gate(), finish: new Gate(), finished: new Gate(), read: new Gate(), list: new Gate() };
  class GatedStore extends WorkerStore {
    override async finish(...args: Parameters<WorkerStore['finish']>) {
      await gates.finish.pass();
      const results = await super.finish(...args);
      await gates.finished.pass();
      return results;
    }

    override async handBack(...args: Parameters<WorkerStore['handBack']>) {
      await gates.handBack.pass();
      await super.handBack(...args);
    }
  }
  const reading = behind(new GatedStore(client, WORKER, layout), 'read', gates.read.pass);
  const store = behind(behind(reading, 'readBatch', gates.read.pass), 'assignedNames', gates.list.pass);
  const written = deferred();
  const onAttempt = () => written.resolve();
  const settings = completeOptions({
    connect: proxy.address,
    root: layout.root,
    commands: 'allowed',
    slots: 1,
    onAttempt,
  });
  const { logger, resultBytesMax, graceMs } = settings;
  const asked = deferred();
  const journal = () => {
    asked.resolve();
    return new Promise<never>(() => {});
  };
  const requests = { ...IGNORED_EVENTS.requests, journal, progress: () => asked.resolve() };
  const pool = createProcessPool(
    { slots: 1, processes: 'own', logger, settings: { modules, resultBytesMax, graceMs } },
    { ...IGNORED_EVENTS, requests, onEnd: (spec, result) => session.ended(spec, result) },
  );
  const session = new WorkerSession({
    client,
    store,
    pool,
    settings,
    logger,
    handlers: () => [],
    startedAt: 0,
    onLost() {},
  });
  atTestEnd(async () => {
    session.end();
    await Promise.all([pool.stop(), client.close(), direct.close()]);
  });
  await pool.start();
  await session.begin();

  const log = join(temporaryDirectory(), 'ran');
  const assignment = encodeAssignment({ attempt: 1, workersLost: 0, repeat: 'repeatable' });
  const assign = (taskId: TaskId, data = assignment) => direct.create(layout.assignment(WORKER, taskId), data);
  const give = (name: string, data = assignment) =>
    giveWork({ kind: 'command', argv: ['sh', '-c', 'echo "$0" >> "$1"', name, log] }, data);
  const giveWork = async (work: TaskSpec['work'], data = assignment) => {
    const taskId = newTaskId(Date.now(), randomBytes(10));
    await new TaskStore(direct, layout).submit([{ taskId, spec: { ...SPEC_DEFAULTS, work, submittedAt: Date.now() } }]);
    await assign(taskId, data);
    return taskId;
  };
  const giveAgain = async (taskId: TaskId, how: 'alone' | 'in a batch' = 'alone') => {
    await direct.delete(layout.status(taskId));
    if (how === 'alone') await assign(taskId);
    else await direct.create(layout.batch(WORKER, 'b'), encodeRecord('batch', { taskIds: [taskId] }));
  };
  const ended = (taskId: TaskId) =>
    eventually(() => direct.exists(layout.status(taskId)), { what: 'the task finishes' });
  /** The commands that have run, once all assigned tasks have finished. */
  const ran = async () => {
    await ended(await give('last'));
    return readFileSync(log, 'utf8').trim().split('\n').slice(0, -1);
  };
  const takeAway = (taskId: TaskId) => direct.delete(layout.assignment(WORKER, taskId));
  const isAssigned = async (taskId: TaskId) => (await direct.exists(layout.assignment(WORKER, taskId))) !== undefined;
  /** Lets the worker reconnect and reconcile its assignments. */
  const reconnect = async () => {
    const isListed = gates.list.shut();
    await proxy.accept();
    await isListed;
    gates.list.open();
    await nextTurn();
  };
  return {
    proxy,
    gates,
    give,
    assign,
    giveAgain,
    reconnect,
    takeAway,
    isAssigned,
    ended,
    ran,
    written: written.promise,
    giveWork,
    /** Resolves when a durable attempt asks for its journal, which it never gets, or a handler reports progress. */
    asked: asked.promise,
    cancel: (taskId: TaskId) => direct.setData(layout.assignment(WORKER, taskId), CANCELLED),
    readStatus: async (taskId: TaskId) => {
      await ended(taskId);
      return decodeStatus((await direct.getData(layout.status(taskId))).data);
    },
  };
}

describe('a stale reply from before a reconnect', () => {
  test('does not restart a task whose result was written', async () => {
    const { proxy, gates, give, reconnect, ended, ran, written } = await begin();
    const [, taskId] = await Promise.all([gates.read.shut(), give('once')]);
    await proxy.refuse();
    await reconnect();
    // The task was listed during its read, so it is read again while it runs.
    gates.read.open();
    await Promise.all([gates.read.shut(), gates.finish.shut()]);
    // The result is written, but neither the reply nor the event arrives.
    const isListed = gates.list.shut();
    proxy.stall('to_client');
    gates.finish.open();
    await ended(taskId);
    proxy.cut();
    proxy.resume();
    await Promise.all([written, isListed]);
    gates.read.open();
    expect(await ran()).toEqual(['once']);
  });

  test('does not start a task whose assignment was removed', async () => {
    const { proxy, gates, give, reconnect, takeAway, ran } = await begin();
    const [, taskId] = await Promise.all([gates.read.shut(), give('taken')]);
    await proxy.refuse();
    await takeAway(taskId);
    await reconnect();
    gates.read.open();
    expect(await ran()).toEqual([]);
  });
});

describe('a task that is assigned again while its result is being written', () => {
  test('runs again although the event was missed', async () => {
    const { proxy, gates, give, giveAgain, reconnect, ended, ran } = await begin();
    const [, taskId] = await Promise.all([gates.finished.shut(), give('again')]);
    await proxy.refuse();
    await giveAgain(taskId);
    await reconnect();
    gates.finished.open();
    await ended(taskId);
    expect(await ran()).toEqual(['again', 'again']);
  });

  test.each(['alone', 'in a batch'] as const)('runs again and finishes when assigned %s', async (how) => {
    const { gates, give, giveAgain, ended, ran } = await begin();
    const [, taskId] = await Promise.all([gates.finished.shut(), give('again')]);
    await Promise.all([gates.read.shut(), giveAgain(taskId, how)]);
    gates.read.open();
    await nextTurn();
    gates.finished.open();
    await ended(taskId);
    expect(await ran()).toEqual(['again', 'again']);
  });
});

test('a new assignment does not start while an earlier hand-back of the task is pending', async () => {
  const { gates, give, assign, takeAway, isAssigned, ran } = await begin();
  const [, taskId] = await Promise.all([gates.handBack.shut(), give('returned', Buffer.from('unreadable'))]);
  // Simulates a hand-back whose reply was lost.
  await takeAway(taskId);
  await Promise.all([gates.read.shut(), assign(taskId)]);
  gates.read.open();
  const before = await ran();
  gates.handBack.open();
  await eventually(async () => !(await isAssigned(taskId)), { what: 'the task is requeued' });
  expect(before).toEqual([]);
});

describe('the attempts of a cancelled task', () => {
  const toWork = (handler: string) => ({ kind: 'handler', handler, payload: null }) as const;

  test('are 0 for a durable task that arrives cancelled', async () => {
    const { giveWork, readStatus } = await begin([fixture('durable.mjs')]);
    const taskId = await giveWork(toWork('durable'), CANCELLED);
    expect(await readStatus(taskId)).toMatchObject({ outcome: 'cancelled', attempts: 0 });
  });

  test.each([
    [0, 'a durable task that is loading its journal', 'durable'],
    [1, 'a plain task that is running', 'plain'],
  ])('are %i for %s', async (attempts, _, handler) => {
    const { giveWork, asked, cancel, readStatus } = await begin([fixture('durable.mjs')]);
    const [taskId] = await Promise.all([giveWork(toWork(handler)), asked]);
    await cancel(taskId);
    expect(await readStatus(taskId)).toMatchObject({ outcome: 'cancelled', attempts });
  });
});
