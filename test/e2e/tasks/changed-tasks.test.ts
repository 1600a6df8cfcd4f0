import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import type { ChangePreview, ChangeProgress } from '@reeve/console/answers';
import { connect, type Reeve, type TaskState } from '@reeve/sdk';
import { newTaskId, taskIdTime } from '@reeve/tasks';
import { atTestEnd, eventually, startReeveCoordinator, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { Member, reeve } from '../fleet.ts';
import { readLedgers } from '../ledger.ts';

jest.setTimeout(240_000);

const HANDLERS = fileURLToPath(new URL('../fixtures/ledger-handlers.mjs', import.meta.url));
const TASKS = 2_000;

let it: Reeve;
let address: string;

function start(role: 'master' | 'worker', name: string, ...more: readonly string[]): Promise<void> {
  const member = new Member(role, name, ['--connect', address, ...more]);
  atTestEnd(() => member.stop());
  member.start();
  return member.ready();
}

beforeAll(async () => {
  ({ address } = await startReeveCoordinator({ tickMs: 500 }));
  await start('master', 'one');
  await start('master', 'two');
  await start('worker', 'hand', '--handlers', HANDLERS, '--concurrency', '50', '--queues', 'default', 'flows');
  it = await connect({ connect: address });
  atTestEnd(() => it.close());
});

function begin(...words: readonly string[]): TestProcess {
  return new TestProcess(reeve('tasks', ...words), { env: { REEVE_CONNECT: address } });
}

async function give(...words: readonly string[]) {
  const given = begin(...words);
  const { code } = await given.exited;
  return { code, stdout: given.stdout, stderr: given.stderr };
}

const linesOf = (text: string) => text.trim().split('\n');
const lastOf = (text: string) => JSON.parse(linesOf(text).at(-1) ?? '') as ChangeProgress;

async function submit(queue: string, count: number): Promise<void> {
  await Promise.all(Array.from({ length: count }, () => it.submit('nobody', null, { queue })));
}

async function countOf(state: TaskState, queue: string): Promise<number> {
  return (await it.list({ state, queue, limit: 1_000 })).tasks.length;
}

describe('a bulk change from the CLI', () => {
  test('survives a primary crash, and retries each task exactly once', async () => {
    const directory = temporaryDirectory();
    const payload = { directory, ms: 0, failures: 1 };
    const requests = Array.from({ length: TASKS }, () => ({ handler: 'work', payload }));
    for await (const _ of it.submitMany(requests));
    const haveFailed = async () => {
      const { waiting, running } = (await it.status()).tasks;
      return waiting + running === 0;
    };
    await eventually(haveFailed, { what: 'all have failed', deadlineMs: 120_000 });
    const change = begin('retry', '--handler', 'work', '--yes', '--json');
    await change.line(/"done":/);
    process.kill(Number((await it.status()).primary?.pid), 'SIGKILL');
    expect((await change.exited).code).toBe(0);
    expect(lastOf(change.stdout)).toEqual({ done: TASKS, skipped: 0, failed: 0, tasks: TASKS });
    const starts = () => [...readLedgers(directory).values()].map((task) => task.starts.length);
    await eventually(() => starts().reduce((sum, one) => sum + one, 0) >= 2 * TASKS, {
      what: 'all tasks are retried',
      deadlineMs: 120_000,
    });
    await eventually(haveFailed, { what: 'all have failed again', deadlineMs: 120_000 });
    expect([starts().length, new Set(starts())]).toEqual([TASKS, new Set([2])]);
  });

  test('reports its progress on Ctrl-C, and resumes when repeated', async () => {
    await submit('slow', 60);
    const words = ['cancel', '--queue', 'slow', '--yes', '--reason', 'not needed'];
    const broken = begin(...words, '--per-second', '10', '--log-level', 'debug');
    await eventually(async () => (await countOf('cancelled', 'slow')) > 0, {
      what: 'the bulk change starts',
      deadlineMs: 40_000,
    });
    broken.kill('SIGINT');
    expect((await broken.exited).code).toBe(130);
    const [, done, upTo = ''] = /\b(\d+) of 60\b.*--up-to (\d+) to continue/.exec(broken.stderr) ?? [];
    expect(Number(done)).toBeGreaterThan(0);
    await submit('slow', 1);
    const whole = await give(...words, '--up-to', upTo, '--json');
    expect(lastOf(whole.stdout)).toMatchObject({ done: 60 - Number(done), tasks: 60 - Number(done) });
    await eventually(async () => (await countOf('cancelled', 'slow')) === 60, {
      what: 'all match',
      deadlineMs: 40_000,
    });
  });

  test('skips tasks that arrived after the count', async () => {
    await submit('early', 3);
    const words = ['move', '--queue', 'early', '--to', 'late'];
    const counted = JSON.parse((await give(...words, '--dry-run', '--json')).stdout) as ChangePreview;
    expect(counted).toMatchObject({ tasks: 3, by: [{ handler: 'nobody', queue: 'early', tasks: 3 }] });
    await submit('early', 2);
    const { code, stdout } = await give(...words, '--yes', '--json', '--up-to', `${counted.upTo}`);
    expect([code, lastOf(stdout)]).toEqual([0, { done: 3, skipped: 0, failed: 0, tasks: 3 }]);
    expect([await countOf('waiting', 'early'), await countOf('waiting', 'late')]).toEqual([2, 3]);
  });

  test.each([['cancel'], ['cancel', '--force'], ['move', '--to', 'elsewhere']].map((words) => [words]))(
    '%j skips a task that was retried after the count',
    async (words) => {
      const queue = `retried${words.length}`;
      const before = await it.submit('nobody', null, { queue });
      const after = await it.submit('nobody', null, { queue });
      await Promise.all([before, after].map((task) => task.cancel().then(() => task.finished())));
      await before.retry();
      const { upTo } = JSON.parse((await give(...words, '--queue', queue, '--dry-run', '--json')).stdout);
      await after.retry();
      const { stdout } = await give(...words, '--queue', queue, '--yes', '--json', '--up-to', `${upTo}`);
      expect(lastOf(stdout)).toMatchObject({ done: 1, skipped: 1 });
      expect((await it.list({ state: 'waiting', queue })).tasks).toMatchObject([{ taskId: after.taskId }]);
    },
  );

  test.each([['cancel'], ['move', '--to', 'elsewhere']].map((words) => [words]))(
    '%j skips a step that an older workflow has submitted after the count',
    async (words) => {
      const queue = `step-${words[0]}`;
      await it.queues.pause('flows');
      const steps = { late: { task: { handler: 'nobody', queue } } };
      await it.workflows.submit('late', { steps }, null, { queue: 'flows' });
      const { upTo } = JSON.parse((await give(...words, '--queue', queue, '--dry-run', '--json')).stdout);
      await it.queues.resume('flows');
      await eventually(async () => (await countOf('waiting', queue)) === 1, { what: 'the step is submitted' });
      const { stdout } = await give(...words, '--queue', queue, '--yes', '--json', '--up-to', `${upTo}`);
      expect([lastOf(stdout).done, await countOf('waiting', queue)]).toEqual([0, 1]);
    },
  );

  test('does not spend its limit on a task that was queued after the count', async () => {
    const counted = await it.submit('nobody', null, { queue: 'spent' });
    const words = ['cancel', '--queue', 'spent', '--json'];
    const id = newTaskId(taskIdTime(counted.taskId) + 1, Buffer.alloc(32));
    const { upTo } = JSON.parse((await give(...words, '--dry-run')).stdout);
    await it.submit('nobody', null, { queue: 'spent', id });
    const { stdout } = await give(...words, '--yes', '--limit', '1', '--up-to', `${upTo}`);
    expect([lastOf(stdout).done, (await counted.describe()).state]).toEqual([1, 'cancelled']);
  });

  test('selects waiting tasks by phase', async () => {
    const tags = { case: 'phases' };
    await it.submit('nobody', null, { tags });
    await it.submit('work', null, { tags, queue: 'later', delay: '1h' });
    const payload = { directory: temporaryDirectory(), ms: 0, failures: 1 };
    const failing = await it.submit('work', payload, { tags, retries: 1, backoff: '1h', backoffMax: '1h' });
    await eventually(async () => (await failing.describe()).retry !== undefined, { what: 'the first attempt fails' });
    const { stdout } = await give('cancel', '--tag', 'case=phases', '--phase', 'retrying', '--dry-run', '--json');
    expect(JSON.parse(stdout)).toMatchObject({ tasks: 1, by: [{ latest: failing.taskId }] });
  });

  test.each([
    [['retry'], /No tasks were selected/],
    [['retry', '--state', 'failed'], /nothing was changed\nPass --yes/],
    [['delete', '--since', 'soon', '--yes'], /Invalid time "soon"/],
    [['delete', '--since', '1700000000', '--yes'], /Multiply epoch seconds by 1000/],
    [['delete', '01a1f9d8-ea13-7650-9fc1-40191144f53a', '--dry-run'], /cannot be combined/],
  ])('%j is rejected with a reason', async (words, reason) => {
    const { code, stderr } = await give(...words);
    expect([code, stderr]).toEqual([2, expect.stringMatching(reason)]);
  });

  test('asks for confirmation on a terminal', async () => {
    await submit('asked', 2);
    for (const [answer, left] of [
      ['n', 2],
      ['y', 0],
    ] as const) {
      const line = reeve('tasks', 'cancel', '--queue', 'asked').join(' ');
      const env = { REEVE_CONNECT: address, TERM: 'xterm', NO_COLOR: '1' };
      const terminal = new TestProcess(['script', '-qec', line, '/dev/null'], { env, answer: () => undefined });
      await terminal.line(/2 tasks, submitted .*2 +nobody +asked.*Cancel them\? \[y\/N\]/s);
      terminal.write(answer);
      expect((await terminal.exited).code).toBe(0);
      await eventually(async () => (await countOf('waiting', 'asked')) === left, { what: `${left} wait` });
    }
  });
});

test('a move by id takes a waiting task, and refuses one in its first attempt', async () => {
  const waiting = await it.submit('nobody', null, { queue: 'unserved' });
  const running = await it.submit('work', { directory: temporaryDirectory(), ms: 600_000 });
  await eventually(async () => (await running.describe()).state === 'running', { what: 'the task runs' });
  const { code, stderr } = await give('move', waiting.taskId, running.taskId, '--to', 'moved-by-id');
  const queues = await Promise.all(
    [waiting, running].map(async (task) => (await task.describe()).spec.queue ?? 'default'),
  );
  await running.cancel();
  expect(queues).toEqual(['moved-by-id', 'default']);
  expect([code, stderr]).toEqual([5, expect.stringContaining(`${running.taskId} is running`)]);
});
