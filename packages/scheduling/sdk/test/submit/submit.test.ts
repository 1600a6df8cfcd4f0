import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { Client } from '@reeve/client';
import type { HostResults } from '@reeve/sdk-core/options/submit-options';
import { SubmittedTask } from '@reeve/sdk-core/results/submitted-task';
import { TaskChangesStore } from '@reeve/task-store';
import { eventually, startFaultProxy } from '@reeve/testkit';
import * as z from 'zod';
import {
  connect,
  durableHandler,
  handler,
  newTaskId,
  type Reeve,
  type TaskHandle,
  type TaskRequest,
} from '../../src/index.ts';
import { Stage } from '../stage.ts';

let stage: Stage;
let reeve: Reeve;

beforeAll(async () => {
  stage = await Stage.open();
  reeve = await stage.reeve();
});

const resize = handler({
  name: 'resize',
  payload: z.object({ file: z.string(), width: z.number().optional() }),
  run: ({ file }) => ({ file, bytes: 1 }),
});

type Same<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false;

/** Compiles only if the task's result has exactly the type `Expected`. */
function hasResult<Expected>() {
  return <Task extends { result(): Promise<unknown> }>(
    _task: Task & (Same<Awaited<ReturnType<Task['result']>>, Expected> extends true ? unknown : never),
  ) => {};
}

/** Builds nested arrays of this depth. */
function nested(levels: number): unknown {
  return JSON.parse('['.repeat(levels) + ']'.repeat(levels)) as unknown;
}

const circular: { self?: unknown } = {};
circular.self = circular;

describe('submit()', () => {
  test('stores the spec of a handler task with its defaults', async () => {
    const task: TaskHandle<{ file: string; bytes: number }> = await reeve.submit(resize, { file: 'a.png' });
    const { spec, state } = await task.describe();
    expect(state).toBe('waiting');
    expect(spec).toMatchObject({
      work: { kind: 'handler', handler: 'resize', payload: { file: 'a.png' } },
      queue: 'default',
      priority: 0,
      timeoutMs: 0,
      repeat: 'repeatable',
      retry: { attemptsMax: 1 },
    });
  });

  test('stores the options', async () => {
    const options = { queue: 'images', priority: 5, timeoutMs: 100, retries: 3, backoffMs: 10, delayMs: 60_000 };
    const { spec } = await (await reeve.submit('resize', null, options)).describe();
    expect(spec).toMatchObject({
      queue: 'images',
      priority: 5,
      timeoutMs: 100,
      retry: { attemptsMax: 4, backoffMs: 10 },
    });
    // The coordinator's clock sets the time slightly later.
    expect(spec.notBefore - spec.submittedAt).toBeGreaterThanOrEqual(60_000);
    expect(spec.notBefore - spec.submittedAt).toBeLessThan(90_000);
  });

  test.each([
    [{}, 60_000],
    [{ backoffMs: 600_000 }, 600_000],
    [{ backoffMs: 600_000, backoffMaxMs: 1_000 }, 1_000],
  ])('with %j caps the backoff at %d ms', async (options, backoffMaxMs) => {
    const { spec } = await (await reeve.submit('resize', null, { retries: 1, ...options })).describe();
    expect(spec.retry).toMatchObject({ backoffMaxMs });
  });

  test('sorts labels, so that tasks with equal requirements are grouped', async () => {
    const { spec } = await (
      await reeve.submit('resize', null, { on: { zone: 'a', disk: 'ssd' }, memoryMb: 512 })
    ).describe();
    expect(JSON.stringify(spec.on)).toBe('{"disk":"ssd","zone":"a"}');
    expect(spec.memoryMb).toBe(512);
  });

  test('sorts tags, so that their order does not change the spec', async () => {
    const id = newTaskId();
    const submit = (tags: Record<string, string>) => reeve.submit('resize', null, { id, tags });
    const { spec } = await (await submit({ region: 'eu', customer: '42' })).describe();
    expect(JSON.stringify(spec.tags)).toBe('{"customer":"42","region":"eu"}');
    await submit({ customer: '42', region: 'eu' });
    await expect(submit({ customer: '43' })).rejects.toMatchObject({ code: 'task_exists' });
  });

  test('stores retryOf as part of the spec', async () => {
    const id = newTaskId();
    const { taskId } = await reeve.submit('resize', { width: 200 });
    const submit = (retryOf?: string) => reeve.submit('resize', null, { id, ...(retryOf && { retryOf }) });
    expect((await (await submit(taskId)).describe()).spec).toMatchObject({ retryOf: taskId });
    await submit(taskId);
    await expect(submit(newTaskId())).rejects.toMatchObject({ code: 'task_exists' });
    await expect(submit(id)).rejects.toMatchObject({
      code: 'invalid_task',
      message: 'A task cannot be a rerun of itself.',
    });
  });

  test('recognizes a resubmitted task that was moved to another queue', async () => {
    const id = newTaskId();
    const submit = (payload: number) => reeve.submit('resize', payload, { id, queue: 'images', delayMs: 3_600_000 });
    await (await submit(1)).start();
    await submit(1);
    for (const queue of ['elsewhere', 'images']) {
      expect(await new TaskChangesStore(stage.client, stage.layout).move([id], queue)).toEqual([id]);
      await submit(1);
      await expect(submit(2)).rejects.toMatchObject({ code: 'task_exists' });
    }
  });

  test('stores the arguments, directory and environment of a command', async () => {
    const task = await reeve.submitCommand(['ls', '-l'], { cwd: '/tmp', env: { A: '1' }, repeat: 'once' });
    const { spec } = await task.describe();
    expect(spec).toMatchObject({
      work: { kind: 'command', argv: ['ls', '-l'], cwd: '/tmp', env: { A: '1' } },
      repeat: 'once',
    });
  });

  test('types a task by name from the type of its handler', async () => {
    const task = await reeve.submit<typeof resize>('resize', { file: 'a.png' }, { queue: 'images' });
    expect((await task.describe()).spec).toMatchObject({
      queue: 'images',
      work: { handler: 'resize', payload: { file: 'a.png' } },
    });

    const now = durableHandler({ name: 'now', run: async (_: null) => new Date() });
    const size = handler({ name: 'size', run: (file: string) => file.length });
    // Only the compiler checks these calls.
    void (async () => {
      hasResult<number>()(await reeve.submit<typeof size>('size', 'a'));
      hasResult<readonly number[]>()(await reeve.submit<typeof size>('size', 'a', { shards: 2 }));
      hasResult<HostResults<number>>()(await reeve.submit<typeof size>('size', 'a', { eachHost: true }));
      hasResult<Date>()(await reeve.submit<typeof now>('now'));
      // @ts-expect-error: the payload has the wrong type.
      await reeve.submit<typeof resize>('resize', { file: 7 });
      // @ts-expect-error: the payload is required.
      await reeve.submit<typeof size>('size');

      hasResult<number>()(await reeve.submit(size, 'a'));
      hasResult<unknown>()(await reeve.submit('size', 7));
      hasResult<unknown>()(await reeve.submit('size', 7, { shards: 2 }));
      hasResult<unknown>()(await reeve.submit('size', 7, { eachHost: true }));
      // @ts-expect-error: a name alone gives no result type.
      hasResult<number>()(await reeve.submit('size', 'a'));
    });
  });

  test('rejects an invalid payload before sending anything', async () => {
    // @ts-expect-error: the type of the payload follows from the schema.
    const submitting = reeve.submit(resize, { file: 7 });
    await expect(submitting).rejects.toMatchObject({
      code: 'invalid_task',
      message: expect.stringContaining('file: '),
    });
  });

  test.each([
    ['1,001 levels', nested(1_001), 'more than 1000 levels deep'],
    ['100,000 levels', nested(100_000), 'more than 1000 levels deep'],
    ['itself', circular, 'circular'],
    ['a class instance', { at: new URL('http://a') }, 'payload.at is an instance of URL'],
  ])('rejects a payload with %s', async (_what, payload, message) => {
    await expect(reeve.submit('a', payload)).rejects.toMatchObject({
      code: 'invalid_task',
      message: expect.stringContaining(message),
    });
  });

  test('accepts a payload with 1,000 levels', async () => {
    const payload = nested(1_000);
    expect((await (await reeve.submit('a', payload)).describe()).spec.work).toEqual({
      kind: 'handler',
      handler: 'a',
      payload,
    });
  });

  test.each<[TaskRequest, string]>([
    [{ handler: '' }, 'The handler name is empty'],
    [{ handler: 'a', queue: 'no spaces' }, 'Invalid queue name "no spaces"'],
    [{ handler: 'a', priority: 1_001 }, '`priority` must be an integer'],
    [{ handler: 'a', timeoutMs: -1 }, '`timeoutMs` must be an integer'],
    [{ handler: 'a', delayMs: Number.NaN }, '`delayMs` must be an integer'],
    [{ handler: 'a', delayMs: 8.7e15 }, '`delayMs` must be an integer'],
    [{ handler: 'a', retries: 1.5 }, '`retries` must be an integer'],
    [{ handler: 'a', retries: 1, repeat: 'once' }, 'cannot have retries'],
    [{ handler: 'a', keys: ['customer'] }, 'Invalid concurrency key "customer"'],
    [{ handler: 'a', keys: ['a:1', 'a:2', 'a:3', 'a:4', 'a:5'] }, 'at most 4 keys'],
    [{ handler: 'a', memoryMb: 0 }, '`memoryMb` must be an integer'],
    [{ handler: 'a', tags: { 'no spaces': 'x' } }, 'Invalid tag "no spaces" with the value "x"'],
    [{ handler: 'a', fairnessKey: '' }, 'Invalid fairness key ""'],
    [{ handler: 'a', tags: { customer: '' } }, 'Invalid tag "customer" with the value ""'],
    [{ handler: 'a', tags: { customer: 'x'.repeat(257) } }, 'Invalid tag'],
    [
      { handler: 'a', tags: Object.fromEntries([...'abcdefghijklmnopq'].map((name) => [name, '1'])) },
      'at most 16 tags',
    ],
    [{ handler: 'a', on: { '': 'a' } }, 'Invalid label "" with the value "a"'],
    [{ handler: 'a', on: null as never }, 'on must be an object of labels; got null'],
    [{ handler: 'a', on: Object.fromEntries([...'abcdefghi'].map((name) => [name, ''])) }, 'at most 8 labels'],
    [{ argv: [] }, 'The command is empty'],
    [{ handler: 'a', id: 'x' }, 'Invalid task id "x"'],
    [{ handler: 'a', retryOf: 'x' }, 'Invalid task id "x"'],
    [{ handler: 'a', retryOf: null as never }, 'Invalid task id null'],
    [{ handler: 'a', payload: 'x'.repeat(300_000) }, 'Store a large payload elsewhere'],
  ])('rejects %j', async (request, message) => {
    await expect(reeve.submitAll([request])).rejects.toMatchObject({
      code: 'invalid_task',
      message: expect.stringContaining(message),
    });
  });

  test.each<[string, (sdk: Reeve) => Promise<unknown>, string]>([
    ['a number among the words', (sdk) => sdk.submitCommand(['sleep', 1 as never]), 'argv.1: '],
    ['a line instead of words', (sdk) => sdk.submitCommand('echo hello' as never), 'argv: '],
    ['no words at all', (sdk) => sdk.submitCommand(undefined as never), 'argv: '],
    ['a number for a variable', (sdk) => sdk.submitCommand(['a'], { env: { PORT: 8_080 as never } }), 'env.PORT: '],
    ['a list of variables', (sdk) => sdk.submitCommand(['a'], { env: ['A=1'] as never }), 'env: '],
    ['shell: true', (sdk) => sdk.submitCommand(['a'], { shell: true as never }), 'shell: '],
    ['a directory that is none', (sdk) => sdk.submitCommand(['a'], { cwd: 7 as never }), 'cwd: '],
    ['another way to repeat', (sdk) => sdk.submitCommand(['a'], { repeat: 'Once' as never }), 'repeat: '],
    ['a number as text', (sdk) => sdk.submit('a', 1, { priority: '5' as never }), '`priority` must be an integer'],
    [
      'one key instead of a list',
      (sdk) => sdk.submit('a', 1, { keys: 'b' as never }),
      'keys must be an array; got "b"',
    ],
    [
      'a label without a value',
      (sdk) => sdk.submit('a', 1, { on: { zone: undefined as never } }),
      '"zone" with the value undefined',
    ],
    ['labels in a map', (sdk) => sdk.submit('a', 1, { on: new Map([['zone', 'a']]) as never }), 'an object of labels'],
    ['a function as payload', (sdk) => sdk.submit('a', () => 1), 'payload is a function'],
    [
      'a handler without a name',
      (sdk) => sdk.submit(handler({ run: () => 1 }) as never, 1),
      'handler that has no name',
    ],
    ['no handler', (sdk) => sdk.submit(undefined as never), 'handler that has no name'],
    ['a name for a request', (sdk) => sdk.submitAll(['resize' as never]), 'Invalid task "resize"'],
    ['null for a request', (sdk) => sdk.submitAll([{ handler: 'a' }, null as never]), 'index 1: Invalid task null'],
  ])('rejects %s from a JavaScript caller before sending anything', async (_what, submit, message) => {
    await expect(submit(reeve)).rejects.toMatchObject({
      code: 'invalid_task',
      message: expect.stringContaining(message),
    });
  });

  test('submitAll() submits the requests that the array had when it was called', async () => {
    const requests = [1, 2, 3].map((payload) => ({ handler: 'a', payload, queue: 'reused' }));
    const submitting = reeve.submitAll(requests, { batchMax: 1 });
    requests.length = 0;
    expect(await submitting).toHaveLength(3);
    expect(await reeve.tasks.count({ queue: 'reused' })).toBe(3);
  });

  test('omits undefined environment variables', async () => {
    const env = { A: '1', B: undefined } as unknown as Record<string, string>;
    const { spec } = await (await reeve.submitCommand(['ls'], { env })).describe();
    expect(spec.work).toMatchObject({ env: { A: '1' } });
  });

  test('rejects an oversized payload with advice', async () => {
    const submitting = reeve.submit('resize', 'x'.repeat(2_000_000));
    await expect(submitting).rejects.toMatchObject({ code: 'invalid_task', message: expect.stringContaining('bytes') });
  });

  test('creates one task for a repeated id', async () => {
    const id = newTaskId();
    await reeve.submit('resize', { file: 'a' }, { id });
    await reeve.submit('resize', { file: 'a' }, { id });
    const { tasks } = await reeve.list({ limit: 1_000 });
    expect(tasks.filter(({ taskId }) => taskId === id)).toHaveLength(1);
  });

  test('reports that it created the task, even after a lost reply', async () => {
    const proxy = await startFaultProxy(stage.port);
    const far = await stage.reeve({ connect: proxy.address });
    await far.submit('resize');
    const id = newTaskId();
    proxy.stall('to_client');
    const submitting = far.submit('resize', { file: 'a' }, { id });
    const isThere = async () => (await stage.client.exists(stage.layout.task(id))) !== undefined;
    await eventually(isThere, { what: 'the task is stored' });
    proxy.cut();
    proxy.resume();
    const again = await reeve.submit('resize', { file: 'a' }, { id });
    expect([await submitting, again].map((task) => SubmittedTask.hasMade(task))).toEqual([true, false]);
  });

  test('rejects the id of a different task', async () => {
    const id = newTaskId();
    await reeve.submit('resize', { file: 'a' }, { id });
    await expect(reeve.submit('resize', { file: 'b' }, { id })).rejects.toMatchObject({
      code: 'task_exists',
      facts: { taskId: id },
    });
  });

  test('rejects a root under which no master has run', async () => {
    const elsewhere = await stage.reeve({ root: '/elsewhere' });
    const multi = jest.spyOn(Client.prototype, 'multi');
    await expect(elsewhere.submit('resize')).rejects.toMatchObject({ code: 'not_initialised' });
    // A write could meet the first master's folders halfway, and store some tasks in spite of the error.
    expect(multi).not.toHaveBeenCalled();
    multi.mockRestore();
  });
});

describe('submitMany()', () => {
  test('yields the handles in request order, batch by batch', async () => {
    const requests = Array.from({ length: 25 }, (_, at) => ({ handler: 'count', payload: at }));
    const sizes: number[] = [];
    const taskIds: string[] = [];
    for await (const tasks of reeve.submitMany(requests, { batchMax: 10 })) {
      sizes.push(tasks.length);
      taskIds.push(...tasks.map(({ taskId }) => taskId));
    }
    expect(sizes).toEqual([10, 10, 5]);
    const specs = await Promise.all(taskIds.map((taskId) => reeve.task(taskId).describe()));
    expect(specs.map(({ spec }) => spec.work)).toEqual(
      requests.map(({ payload }) => ({ kind: 'handler', handler: 'count', payload })),
    );
  });

  test('submits everything before a stream error, then rethrows it', async () => {
    async function* stream(): AsyncGenerator<TaskRequest> {
      for (let at = 0; at < 12; at += 1) yield { handler: 'count', payload: at };
      throw new TypeError('the source is broken');
    }
    let submitted = 0;
    const submitting = async () => {
      for await (const tasks of reeve.submitMany(stream(), { batchMax: 5 })) submitted += tasks.length;
    };
    await expect(submitting()).rejects.toThrow('the source is broken');
    expect(submitted).toBe(12);
  });

  test('reads only a few batches ahead', async () => {
    let asked = 0;
    function* stream(): Generator<TaskRequest> {
      for (; asked < 1_000; asked += 1) yield { handler: 'count' };
    }
    for await (const _tasks of reeve.submitMany(stream(), { batchMax: 10 })) break;
    expect(asked).toBeLessThanOrEqual(50);
  });
});

test('reports the cause of a timeout and the id for a safe retry', async () => {
  const halted = await Stage.open();
  const patient = await halted.reeve({ timeoutMs: 300 });
  await halted.halt();
  const error = await patient.submit('resize').catch((reason: unknown) => reason);
  expect(error).toMatchObject({
    code: 'deadline_exceeded',
    message: expect.stringContaining(`no coordinator is available at 127.0.0.1:${halted.port}`),
    facts: { taskId: expect.any(String), advice: expect.stringContaining('without a duplicate') },
  });
});

describe('connect()', () => {
  test('reports the address and advice if no coordinator is listening', async () => {
    const connecting = connect({ connect: '127.0.0.1:1', connectTimeoutMs: 300 });
    await expect(connecting).rejects.toMatchObject({
      code: 'unreachable',
      message: 'Cannot reach a coordinator at 127.0.0.1:1.',
      facts: { advice: expect.stringContaining('reeve up') },
    });
  });

  test.each<[string, unknown]>([
    ['an address that is none', { connect: 'a b' }],
    ['the address alone', '127.0.0.1:2181'],
    ['a list of addresses', { connect: ['127.0.0.1:2181'] }],
    ['a root that is no path', { root: 7 }],
    ['a time with a unit', { timeoutMs: '30s' }],
  ])('rejects %s', async (_what, options) => {
    await expect(connect(options as never)).rejects.toMatchObject({ code: 'invalid_argument' });
  });
});

describe.each<[string, object]>([
  ['an invalid option', { priority: 5_000 }],
  ['a payload that cannot be stored', { payload: Symbol() }],
])('a bulk submit with %s', (_, wrong) => {
  const build = (queue: string) =>
    Array.from({ length: 9 }, (_, at) => ({ handler: 'mail', queue, ...(at === 7 && wrong) }));
  const refusal = { code: 'invalid_task', facts: { index: 7 }, message: expect.stringContaining('index 7') };

  test('submits nothing of an array', async () => {
    await expect(reeve.submitAll(build('array'), { batchMax: 2 })).rejects.toMatchObject(refusal);
    expect(await reeve.tasks.count({ queue: 'array' })).toBe(0);
  });

  test('names the position in a stream, and with middleware', async () => {
    await expect(reeve.submitAll(build('stream').values(), { batchMax: 2 })).rejects.toMatchObject(refusal);
    const wrapped = await stage.reeve({ middleware: [(_task, next) => next()] });
    await expect(wrapped.submitAll(build('stream'), { batchMax: 2 })).rejects.toMatchObject(refusal);
  });
});
