import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { connect } from '@reeve/client';
import {
  encodeAssignment,
  initialise,
  Layout,
  newTaskId,
  SPEC_DEFAULTS,
  type TaskId,
  TaskStore,
  WorkerStore,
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
import { Pool } from '../src/pool/pool.ts';
import { WorkerSession } from '../src/session/worker-session.ts';
import { completeOptions } from '../src/worker-options.ts';

jest.setTimeout(60_000);

const WORKER = 'w';

let coordinator: Engine;

beforeAll(async () => {
  coordinator = await startReeveCoordinator();
});

/** Holds up those who pass while it is shut. */
class Gate {
  #opened = deferred();
  #reached = deferred();

  constructor() {
    this.open();
  }

  /** Resolves when somebody waits at it. */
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

/** A session behind a proxy, with gates before it writes an end, and behind the answers to that, to reads and to lists. */
async function begin() {
  const layout = new Layout(`/session-${randomBytes(4).toString('hex')}`);
  const proxy = await startFaultProxy(coordinator.port);
  const open = (servers: string) => connect({ servers, sessionTimeoutMs: 30_000 });
  const [direct, client] = await Promise.all([open(coordinator.address), open(proxy.address)]);
  await initialise(direct, layout);
  const gates = { finish: new Gate(), finished: new Gate(), read: new Gate(), list: new Gate() };
  class GatedStore extends WorkerStore {
    override async finish(...args: Parameters<WorkerStore['finish']>) {
      await gates.finish.pass();
      const results = await super.finish(...args);
      await gates.finished.pass();
      return results;
    }
  }
  const store = behind(
    behind(new GatedStore(client, WORKER, layout), 'read', gates.read.pass),
    'assignedNames',
    gates.list.pass,
  );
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
  const pool = new Pool({
    slots: 1,
    memoryMaxMb: undefined,
    logger,
    settings: { modules: [], resultBytesMax, graceMs },
    onEnd: (execution, end) => session.ended(execution, end),
  });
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
  const assign = (taskId: TaskId) => direct.create(layout.assignment(WORKER, taskId), assignment);
  const give = async (name: string) => {
    const taskId = newTaskId(Date.now(), randomBytes(10));
    const work = { kind: 'command', argv: ['sh', '-c', 'echo "$0" >> "$1"', name, log] } as const;
    await new TaskStore(direct, layout).submit([{ taskId, spec: { ...SPEC_DEFAULTS, work, submittedAt: Date.now() } }]);
    await assign(taskId);
    return taskId;
  };
  const giveAgain = async (taskId: TaskId) => {
    await direct.delete(layout.status(taskId));
    await assign(taskId);
  };
  const ended = (taskId: TaskId) =>
    eventually(() => direct.exists(layout.status(taskId)), { what: 'the task has ended' });
  /** What has run, when all that was given is done. */
  const ran = async () => {
    await ended(await give('last'));
    return readFileSync(log, 'utf8').trim().split('\n').slice(0, -1);
  };
  const takeAway = (taskId: TaskId) => direct.delete(layout.assignment(WORKER, taskId));
  /** Lets the worker connect again, and compare what it holds with what is there. */
  const reconnect = async () => {
    const isListed = gates.list.shut();
    await proxy.accept();
    await isListed;
    gates.list.open();
    await nextTurn();
  };
  return { proxy, gates, give, giveAgain, reconnect, takeAway, ended, ran, written: written.promise };
}

describe('an answer that is older than a lost connection', () => {
  test('does not start a task again whose end has been written', async () => {
    const { proxy, gates, give, reconnect, ended, ran, written } = await begin();
    const [, taskId] = await Promise.all([gates.read.shut(), give('once')]);
    await proxy.refuse();
    await reconnect();
    // It was listed while it was read: so it is read a second time, while it runs.
    gates.read.open();
    await Promise.all([gates.read.shut(), gates.finish.shut()]);
    // The end is written, but neither the answer nor the event arrives.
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

  test('does not start a task that has been taken away', async () => {
    const { proxy, gates, give, reconnect, takeAway, ran } = await begin();
    const [, taskId] = await Promise.all([gates.read.shut(), give('taken')]);
    await proxy.refuse();
    await takeAway(taskId);
    await reconnect();
    gates.read.open();
    expect(await ran()).toEqual([]);
  });
});

test('a task that is given again unseen, while its end is being written, runs again', async () => {
  const { proxy, gates, give, giveAgain, reconnect, ended, ran } = await begin();
  const [, taskId] = await Promise.all([gates.finished.shut(), give('again')]);
  await proxy.refuse();
  await giveAgain(taskId);
  await reconnect();
  gates.finished.open();
  await ended(taskId);
  expect(await ran()).toEqual(['again', 'again']);
});
