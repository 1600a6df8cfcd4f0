import { spawnSync } from 'node:child_process';
import { getPriority } from 'node:os';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { decodeAssignment } from '@reeve/tasks';
import { type Engine, eventually, startFaultProxy, startProcess, startReeveCoordinator } from '@reeve/testkit';
import { reeve } from '../fleet.ts';
import { type StageOptions, WorkerStage } from './worker-stage.ts';

const TEST_MS = 120_000;
/** A module that shifts the clock of its process. */
const AN_HOUR_AHEAD = 'data:text/javascript,globalThis.real=Date.now;Date.now=()=>real()+3600000';
/** A worker has the last tenth of this to kill its handlers, which must suffice on a loaded machine. */
const SESSION_MS = 30_000;

let coordinator: Engine;

beforeAll(async () => {
  coordinator = await startReeveCoordinator({ tickMs: 500, config: [`maxSessionTimeout=${SESSION_MS}`] });
}, TEST_MS);

async function begin(options: Partial<StageOptions> = {}): Promise<{ stage: WorkerStage; workerId: string }> {
  const stage = await WorkerStage.open({ connect: coordinator.address, ...options });
  return { stage, workerId: await stage.workerId() };
}

/** Whether any of the processes is running. A zombie whose parent is paused does not count. */
function isAnyAlive(pids: readonly (string | number)[]): boolean {
  const { stdout } = spawnSync('ps', ['-o', 'stat=', '-p', pids.join(',')], { encoding: 'utf8' });
  return /^\s*[^Z\s]/m.test(stdout);
}

async function gone(pids: readonly (string | number)[]): Promise<void> {
  const what = `${pids.join(', ')} are gone`;
  await eventually(() => !isAnyAlive(pids), { what, deadlineMs: 20_000 });
}

async function awaitExpiry(stage: WorkerStage, workerId: string): Promise<void> {
  const isExpired = async () => !(await stage.isRegistered(workerId));
  await eventually(isExpired, { what: "the worker's session has expired", deadlineMs: 2 * SESSION_MS });
}

describe('attempt outcomes', () => {
  test('success and failure are recorded, and the assignment is deleted', async () => {
    const { stage, workerId } = await begin();
    stage.release('free');
    const good = await stage.handle(workerId, 'wait', 'free');
    const bad = await stage.handle(workerId, 'fail', 'free');
    const command = await stage.give(workerId, { kind: 'command', argv: ['echo', 'hello'] });
    expect(await stage.status(good)).toMatchObject({ outcome: 'succeeded', attempts: 1, workerId });
    expect(await stage.status(bad)).toMatchObject({ outcome: 'failed', error: { code: 'handler_failed' } });
    expect(await stage.status(command)).toMatchObject({ outcome: 'succeeded', result: { stdout: 'hello\n' } });
    for (const taskId of [good, bad, command]) expect(await stage.isAssigned(workerId, taskId)).toBe(false);
  });

  test.each([
    { words: [], niceness: 5 },
    { words: ['--nice', '0'], niceness: 0 },
    { words: ['--nice', '12'], niceness: 12 },
  ])('tasks run at a lower CPU priority next to a coordinator: $words', async ({ words, niceness }) => {
    const { stage, workerId } = await begin({ words });
    const taskId = await stage.give(workerId, { kind: 'command', argv: ['nice'] });
    const stdout = `${Math.max(niceness, getPriority())}\n`;
    expect(await stage.status(taskId)).toMatchObject({ result: { stdout } });
  });

  test('a retryable failure writes a retry record', async () => {
    const { stage, workerId } = await begin();
    const retry = { attemptsMax: 2, backoffMs: 1_000, backoffMaxMs: 1_000 };
    const taskId = await stage.give(workerId, { kind: 'handler', handler: 'fail', payload: {} }, { retry });
    expect(await stage.retry(taskId)).toMatchObject({ attempts: 1, lastError: { code: 'handler_failed' } });
    expect(await stage.hasStatus(taskId)).toBe(false);
  });

  test("the retry delay is correct even if the worker's clock is wrong", async () => {
    const { stage, workerId } = await begin({ env: { NODE_OPTIONS: `--import=${AN_HOUR_AHEAD}` } });
    const retry = { attemptsMax: 2, backoffMs: 60_000, backoffMaxMs: 60_000 };
    const taskId = await stage.give(workerId, { kind: 'handler', handler: 'fail', payload: {} }, { retry });
    const { notBefore } = await stage.retry(taskId);
    expect(notBefore).toBeGreaterThan(Date.now());
    expect(notBefore).toBeLessThan(Date.now() + 61_000);
    stage.release('free');
    const { startedAt, finishedAt } = await stage.status(await stage.handle(workerId, 'wait', 'free'));
    for (const at of [startedAt, finishedAt]) expect(Math.abs(Number(at) - Date.now())).toBeLessThan(60_000);
  });

  test('an at-most-once task is marked as started before it starts', async () => {
    const { stage, workerId } = await begin();
    const payload = { log: stage.file('once.log'), until: stage.file('once') };
    const taskId = await stage.give(workerId, { kind: 'handler', handler: 'wait', payload }, { repeat: 'once' });
    await stage.notes('once');
    const { data } = await stage.client.getData(stage.layout.assignment(workerId, taskId));
    expect(decodeAssignment(data)).toEqual({ attempt: 1, workersLost: 0, repeat: 'once' });
    stage.release('once');
    expect(await stage.status(taskId)).toMatchObject({ outcome: 'succeeded' });
  });

  test('a cancelled attempt finishes as cancelled', async () => {
    const { stage, workerId } = await begin();
    const running = await stage.handle(workerId, 'wait', 'cancelled');
    await stage.notes('cancelled');
    await stage.cancel(workerId, running);
    expect(await stage.status(running)).toMatchObject({ outcome: 'cancelled', error: { code: 'cancelled' } });
    expect((await stage.notes('cancelled', 2))[1]).toBe('aborted');
  });

  test('an attempt whose assignment is revoked is stopped and writes no status', async () => {
    const { stage, workerId } = await begin();
    const taskId = await stage.handle(workerId, 'wait', 'taken');
    await stage.notes('taken');
    await stage.client.delete(stage.layout.assignment(workerId, taskId));
    expect((await stage.notes('taken', 2))[1]).toBe('aborted');
    stage.release('next');
    const next = await stage.handle(workerId, 'wait', 'next');
    expect(await stage.status(next)).toMatchObject({ outcome: 'succeeded' });
    expect(await stage.hasStatus(taskId)).toBe(false);
  });

  test('an assignment that gets no slot is requeued', async () => {
    const { stage, workerId } = await begin();
    await stage.handle(workerId, 'wait', 'occupant');
    await stage.notes('occupant');
    const taskId = await stage.handle(workerId, 'wait', 'waiting');
    const isBack = async () => !(await stage.isAssigned(workerId, taskId));
    await eventually(isBack, { what: 'the assignment is requeued' });
    expect(await stage.hasStatus(taskId)).toBe(false);
  });
});

describe("the worker's session", () => {
  test(
    'survives a handler that blocks its event loop for longer than the timeout',
    async () => {
      const { stage, workerId } = await begin({ sessionTimeoutMs: 4_000 });
      const payload = { log: stage.file('long.log'), ms: 10_000 };
      const taskId = await stage.give(workerId, { kind: 'handler', handler: 'block', payload });
      expect(await stage.status(taskId)).toMatchObject({ outcome: 'succeeded', workerId });
      expect(await stage.isRegistered(workerId)).toBe(true);
    },
    TEST_MS,
  );

  test(
    'writes a result produced while disconnected after the reconnect',
    async () => {
      const proxy = await startFaultProxy(coordinator.port);
      const { stage, workerId } = await begin({ connect: proxy.address, direct: coordinator.address });
      const taskId = await stage.handle(workerId, 'wait', 'cut-off');
      await stage.notes('cut-off');
      await proxy.refuse();
      stage.release('cut-off');
      expect((await stage.notes('cut-off', 2))[1]).toBe('done');
      await proxy.accept();
      expect(await stage.status(taskId)).toMatchObject({ outcome: 'succeeded', workerId });
    },
    TEST_MS,
  );

  test(
    'runs and finishes every task once while connections are cut mid-frame',
    async () => {
      const proxy = await startFaultProxy(coordinator.port);
      const { stage, workerId } = await begin({ connect: proxy.address, direct: coordinator.address, slots: 2 });
      proxy.cutRandomly({ bytesMax: 120_000 });
      proxy.cut();
      const log = stage.file('noted.log');
      const ids = Array.from({ length: 1_000 }, (_, i) => `${i}`);
      for (let wave = 0; wave < ids.length; wave += 200) {
        const give = (id: string) => stage.give(workerId, { kind: 'handler', handler: 'note', payload: { log, id } });
        const taskIds = await Promise.all(ids.slice(wave, wave + 200).map(give));
        const statuses = await Promise.all(taskIds.map((taskId) => stage.insist(workerId, taskId)));
        expect(statuses.every(({ outcome }) => outcome === 'succeeded')).toBe(true);
      }
      expect([...(await stage.notes('noted', ids.length))].sort()).toEqual([...ids].sort());
      expect(proxy.accepted).toBeGreaterThan(4);
      expect(await stage.isRegistered(workerId)).toBe(true);
    },
    TEST_MS,
  );

  test(
    'stops its handlers before it can expire, and the worker then registers under a new id',
    async () => {
      const proxy = await startFaultProxy(coordinator.port);
      const { stage, workerId } = await begin({
        connect: proxy.address,
        direct: coordinator.address,
        sessionTimeoutMs: SESSION_MS,
        slots: 2,
      });
      const polite = await stage.handle(workerId, 'wait', 'polite');
      const blocking = await stage.handle(workerId, 'block', 'blocking');
      const pids = await stage.notes('blocking');
      await stage.notes('polite');
      expect(isAnyAlive(pids)).toBe(true);
      await proxy.refuse();
      await awaitExpiry(stage, workerId);
      expect(isAnyAlive(pids)).toBe(false);
      expect((await stage.notes('polite', 2))[1]).toBe('aborted');
      await proxy.accept();
      expect(await stage.workerId(workerId)).not.toBe(workerId);
      expect(await stage.hasStatus(polite)).toBe(false);
      expect(await stage.hasStatus(blocking)).toBe(false);
    },
    TEST_MS,
  );
});

describe('worker shutdown', () => {
  test(
    'a killed worker leaves no handler or command running',
    async () => {
      const { stage, workerId } = await begin({ slots: 2 });
      await stage.handle(workerId, 'block', 'handler');
      await stage.stubborn(workerId, 'command');
      const pids = [...(await stage.notes('handler')), ...(await stage.notes('command', 2))];
      stage.process.kill('SIGKILL');
      await gone(pids);
    },
    TEST_MS,
  );

  test(
    "a paused worker's handlers and commands stop before its session expires, and it resumes under a new id",
    async () => {
      const { stage, workerId } = await begin({ slots: 2, sessionTimeoutMs: SESSION_MS });
      await stage.handle(workerId, 'block', 'handler');
      await stage.stubborn(workerId, 'command');
      const pids = [...(await stage.notes('handler')), ...(await stage.notes('command', 2))];
      stage.process.kill('SIGSTOP');
      await awaitExpiry(stage, workerId);
      expect(isAnyAlive(pids)).toBe(false);
      stage.process.kill('SIGCONT');
      expect(await stage.workerId(workerId)).not.toBe(workerId);
    },
    TEST_MS,
  );

  test(
    'on a signal to all its processes, it requeues unstarted attempts and finishes running ones',
    async () => {
      const { stage, workerId } = await begin();
      const running = await stage.handle(workerId, 'wait', 'running');
      const [pid] = await stage.notes('running');
      const waiting = await stage.handle(workerId, 'wait', 'unstarted');
      // systemd signals every process of a unit.
      process.kill(Number(pid), 'SIGTERM');
      stage.process.kill('SIGTERM');
      const isBack = async () => !(await stage.isAssigned(workerId, waiting));
      await eventually(isBack, { what: 'the unstarted assignment is requeued' });
      const late = await stage.handle(workerId, 'wait', 'late');
      const isLateBack = async () => !(await stage.isAssigned(workerId, late));
      await eventually(isLateBack, { what: 'a task assigned during the drain is requeued' });
      stage.release('running');
      expect(await stage.process.exited).toEqual({ code: 0, signal: null });
      expect(await stage.status(running)).toMatchObject({ outcome: 'succeeded' });
      expect(await stage.isRegistered(workerId)).toBe(false);
      expect(await stage.hasStatus(waiting)).toBe(false);
      await gone([pid ?? '']);
    },
    TEST_MS,
  );

  test(
    'attempts that outlast the drain timeout are stopped and requeued',
    async () => {
      const { stage, workerId } = await begin({ drainMs: 200, slots: 2 });
      const blocking = await stage.handle(workerId, 'block', 'blocking');
      const command = await stage.stubborn(workerId, 'command');
      const pids = [...(await stage.notes('blocking')), ...(await stage.notes('command', 2))];
      stage.process.kill('SIGTERM');
      expect(await stage.process.exited).toMatchObject({ code: 0 });
      await gone(pids);
      for (const taskId of [blocking, command]) {
        expect(await stage.isAssigned(workerId, taskId)).toBe(false);
        expect(await stage.hasStatus(taskId)).toBe(false);
        expect(await stage.retry(taskId)).toMatchObject({ attempts: 1, workersLost: 1, workersStopped: 1 });
      }
    },
    TEST_MS,
  );

  test(
    'it waits for at-most-once tasks without a limit while requeueing the rest',
    async () => {
      const { stage, workerId } = await begin({ drainMs: 200, slots: 2 });
      const once = await stage.handle(workerId, 'wait', 'once', { repeat: 'once' });
      const repeatable = await stage.handle(workerId, 'wait', 'repeatable');
      await stage.notes('once');
      await stage.notes('repeatable');
      stage.process.kill('SIGTERM');
      const isLeft = async () => !(await stage.isAssigned(workerId, repeatable));
      await eventually(isLeft, { what: 'the other task is requeued at once' });
      expect(await stage.isAssigned(workerId, once)).toBe(true);
      stage.release('once');
      expect(await stage.process.exited).toMatchObject({ code: 0 });
      expect(await stage.status(once)).toMatchObject({ outcome: 'succeeded' });
      expect(await stage.hasStatus(repeatable)).toBe(false);
    },
    TEST_MS,
  );
});

test('a module that fails to load is reported before the worker registers', async () => {
  const worker = await startProcess(
    reeve('worker', '--connect', coordinator.address, '--handlers', '/no/such/file.mjs'),
  );
  expect((await worker.exited).code).not.toBe(0);
  expect(worker.stderr).toMatch(/Cannot read \/no\/such\/file\.mjs/);
});
