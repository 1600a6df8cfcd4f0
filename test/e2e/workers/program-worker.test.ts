import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, test } from '@jest/globals';
import {
  connect,
  handler,
  type ProgramWorker,
  type ProgramWorkerOptions,
  type Reeve,
  type RunContext,
  runWorker,
} from '@reeve/library';
import {
  atTestEnd,
  type Engine,
  eventually,
  startFaultProxy,
  startProcess,
  startReeveCoordinator,
  TestProcess,
} from '@reeve/testkit';
import { reeve as command } from '../fleet.ts';

const TEST_MS = 60_000;
const program = fileURLToPath(new URL('../fixtures/program-worker.mjs', import.meta.url));

let coordinator: Engine;
let reeve: Reeve;

beforeAll(async () => {
  coordinator = await startReeveCoordinator({ tickMs: 500 });
  await startProcess(command('master', '--connect', coordinator.address, '--name', 'm'), { ready: /primary/ });
  reeve = await connect({ connect: coordinator.address });
  atTestEnd(() => reeve.close());
}, TEST_MS);

/** Starts an in-process worker for one queue. */
async function work(queue: string, options: ProgramWorkerOptions): Promise<ProgramWorker> {
  const worker = await runWorker({ connect: coordinator.address, queues: [queue], signals: [], ...options });
  atTestEnd(() => worker.stop());
  return worker;
}

describe('an in-process worker', () => {
  test("runs many attempts concurrently in the application's process", async () => {
    let inside = 0;
    let letGo = () => {};
    const all = new Promise<void>((resolve) => {
      letGo = resolve;
    });
    const meet = async () => {
      inside += 1;
      if (inside === 50) letGo();
      await all;
      return { pid: process.pid, at: new Date(0) };
    };
    await work('many', { handlers: { meet }, concurrency: 50 });
    const tasks = await reeve.submitAll(Array.from({ length: 50 }, () => ({ handler: 'meet', queue: 'many' })));
    const results = await Promise.all(tasks.map((task) => task.result()));
    expect(results).toEqual(tasks.map(() => ({ pid: process.pid, at: new Date(0) })));
  });

  const thrown = new TypeError('no such customer');
  const fail = () => {
    throw thrown;
  };

  test.each([
    ['synchronous', fail],
    ['asynchronous', async () => fail()],
  ])("reports a handler's %s error unchanged", async (queue, run) => {
    const bill = handler({ name: 'bill', run });
    const told: unknown[] = [];
    await work(queue, { handlers: { bill }, onError: (error, facts) => told.push([error, facts]) });
    const task = await reeve.submit(bill, null, { queue });
    await expect(task.result()).rejects.toThrow('no such customer');
    const { taskId } = task;
    expect(told).toEqual([[thrown, { event: 'handler_failed', taskId, handler: 'bill', attempt: 1 }]]);
  });

  test('exports metrics as text for the application to serve', async () => {
    const worker = await work('counted', { handlers: { meet: () => 1 }, concurrency: 7 });
    const task = await reeve.submit('meet', null, { queue: 'counted' });
    await task.result();
    const labels = 'reeve_namespace="default",namespace="default",queue="counted",handler="meet"';
    const isCounted = async () => (await worker.metrics()).includes(`reeve_attempts_total{${labels},error=""} 1\n`);
    await eventually(isCounted, { what: 'the attempt is counted', deadlineMs: 20_000 });
    const text = await worker.metrics();
    expect(text).toContain(`reeve_tasks_finished_total{${labels},outcome="succeeded"} 1\n`);
    expect(text).toMatch(/^reeve_worker_slots \d+$/m);
    // Process metrics are left to the application.
    expect(text).not.toMatch(/^(process|nodejs)_/m);
  });

  test("merges its metrics with those of the application's other workers", async () => {
    const options = { handlers: { join: () => 1 }, concurrency: 7 };
    const one = await work('summed', options);
    const slots = async () => Number(/^reeve_worker_slots (\d+)$/m.exec(await one.metrics())?.[1]);
    const alone = await slots();
    const other = await work('summed', { ...options, concurrency: 5 });
    expect(await slots()).toBe(alone + 5);
    const tasks = Array.from({ length: 40 }, () => reeve.submit('join', null, { queue: 'summed' }));
    await Promise.all(tasks.map(async (task) => (await task).result()));
    const series =
      'reeve_attempt_seconds_count{reeve_namespace="default",namespace="default",queue="summed",handler="join"} 40\n';
    const areCounted = async () => (await one.metrics()).includes(series);
    await eventually(areCounted, { what: 'the attempts of both are counted', deadlineMs: 20_000 });
    expect((await other.metrics()).match(/^# TYPE reeve_attempt_seconds /gm)).toHaveLength(1);
    await other.stop();
    expect([await slots(), await areCounted()]).toEqual([alone, true]);
  });

  test('times attempts out whether or not they honour the abort signal', async () => {
    const heed = (_: unknown, { signal }: { signal: AbortSignal }) =>
      new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
    const ignore = () => new Promise(() => {});
    await work('late', { handlers: { heed, ignore }, graceMs: 100 });
    for (const name of ['heed', 'ignore']) {
      const task = await reeve.submit(name, null, { queue: 'late', timeoutMs: 50 });
      expect(await task.finished()).toMatchObject({ outcome: 'failed', error: { code: 'timed_out' } });
    }
  });

  test('passes a checkpoint to the next attempt', async () => {
    const count = async (_: unknown, { saved, save, progress }: RunContext) => {
      progress(0.5);
      await save({ tries: ((saved as { tries: number } | undefined)?.tries ?? 0) + 1 });
      if (saved === undefined) throw new TypeError('not yet');
      return saved;
    };
    await work('saved', { handlers: { count } });
    const task = await reeve.submit('count', null, { queue: 'saved', retries: 1, backoffMs: 1 });
    expect(await task.result()).toEqual({ tries: 1 });
  });

  test(
    'runs a batch even when it reads it late',
    async () => {
      const proxy = await startFaultProxy(coordinator.port);
      await work('far', { connect: proxy.address, handlers: { meet: () => 1 }, concurrency: 50 });
      // Reading the batch takes longer than a batch stays valid.
      proxy.delay(700);
      const tasks = await reeve.submitAll(Array.from({ length: 50 }, () => ({ handler: 'meet', queue: 'far' })));
      const results = await Promise.all(tasks.map((task) => task.result({ timeoutMs: 40_000 })));
      expect(results).toEqual(tasks.map(() => 1));
    },
    TEST_MS,
  );

  test(
    'aborts its attempts when its session may be lost, and reruns them with a higher fencing token',
    async () => {
      const proxy = await startFaultProxy(coordinator.port);
      const fences: number[] = [];
      const reasons: string[] = [];
      const hold = (_: unknown, { fence, signal }: { fence: number; signal: AbortSignal }) => {
        fences.push(fence);
        if (fences.length > 1) return 'again';
        return new Promise((_resolve, reject) =>
          signal.addEventListener('abort', () => {
            reasons.push(signal.reason.message);
            reject(signal.reason);
          }),
        );
      };
      await work('lost', { connect: proxy.address, handlers: { hold }, sessionTimeoutMs: 2_000 });
      const task = await reeve.submit('hold', null, { queue: 'lost' });
      await eventually(() => fences.length === 1, { what: 'the first attempt runs' });
      proxy.stall('to_server', 'to_client');
      await eventually(() => reasons.length === 1, { what: 'the attempt is aborted', deadlineMs: 10_000 });
      proxy.cut();
      proxy.resume();
      expect(await task.result({ timeoutMs: 30_000 })).toBe('again');
      expect(reasons).toEqual([expect.stringContaining('session')]);
      expect(fences[1]).toBeGreaterThan(fences[0] ?? 0);
    },
    TEST_MS,
  );

  test.each([
    ['exits with that signal', 'bare', { code: null, signal: 'SIGTERM' }],
    ['leaves the exit to an application that handles the signal', 'listens', { code: 7, signal: null }],
  ])(
    'drains on SIGTERM, and %s',
    async (_, mode, end) => {
      const argv = [process.execPath, program, coordinator.address, '/reeve', mode];
      const running = await startProcess(argv, { ready: /ready/ });
      const task = await reeve.submit('linger', 500);
      await eventually(() => running.stdout.includes('begun'), { what: 'the attempt runs' });
      running.kill('SIGTERM');
      expect(await running.exited).toMatchObject(end);
      expect(await task.result()).toBe('finished');
    },
    TEST_MS,
  );

  test(
    'drains after a SIGTERM that the application has handled during the start',
    async () => {
      const running = new TestProcess([process.execPath, program, coordinator.address, '/reeve', 'early'], {});
      expect(await running.exited).toMatchObject({ code: 8 });
    },
    TEST_MS,
  );
});

describe('rejects, with a reason,', () => {
  test.each<[string, ProgramWorkerOptions, RegExp]>([
    ['no handler', { handlers: {} }, /At least one handler is required/],
    ['process isolation', { handlers: { a: handler({ isolate: true, run: () => 1 }) } }, /"a" sets "isolate"/],
    ['no room', { handlers: { a: () => 1 }, concurrency: 0 }, /slots|concurrency/],
  ])('%s', async (_, options, message) => {
    await expect(runWorker(options)).rejects.toMatchObject({
      code: 'invalid_argument',
      message: expect.stringMatching(message),
    });
  });

  test('an unreachable address', async () => {
    const silent = await startFaultProxy(coordinator.port);
    silent.stall('to_server', 'to_client');
    const options = { connect: silent.address, handlers: { a: () => 1 }, sessionTimeoutMs: 300, startTimeoutMs: 1 };
    await expect(runWorker(options)).rejects.toMatchObject({ code: 'unreachable' });
  });
});
