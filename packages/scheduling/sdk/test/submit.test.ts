import { beforeAll, describe, expect, test } from '@jest/globals';
import { TaskChangesStore } from '@reeve/task-store';
import { eventually, startFaultProxy } from '@reeve/testkit';
import * as z from 'zod';
import { connect, handler, newTaskId, type Reeve, type TaskHandle, type TaskRequest } from '../src/index.ts';
import { SubmittedTask } from '../src/results/submitted-task.ts';
import { Stage } from './stage.ts';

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

/** So many arrays, each in the one before. */
function nested(levels: number): unknown {
  return JSON.parse('['.repeat(levels) + ']'.repeat(levels)) as unknown;
}

const circular: { self?: unknown } = {};
circular.self = circular;

describe('submitting', () => {
  test('a task by its handler stores what was asked, with every default', async () => {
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

  test('a task with options stores them', async () => {
    const options = { queue: 'images', priority: 5, timeoutMs: 100, retries: 3, backoffMs: 10, delayMs: 60_000 };
    const { spec } = await (await reeve.submit('resize', null, options)).describe();
    expect(spec).toMatchObject({
      queue: 'images',
      priority: 5,
      timeoutMs: 100,
      retry: { attemptsMax: 4, backoffMs: 10 },
    });
    // By the clock of the coordinator, which takes it a moment later.
    expect(spec.notBefore - spec.submittedAt).toBeGreaterThanOrEqual(60_000);
    expect(spec.notBefore - spec.submittedAt).toBeLessThan(90_000);
  });

  test.each([
    [{}, 60_000],
    [{ backoffMs: 600_000 }, 600_000],
    [{ backoffMs: 600_000, backoffMaxMs: 1_000 }, 1_000],
  ])('%j waits for a retry at most %d ms', async (options, backoffMaxMs) => {
    const { spec } = await (await reeve.submit('resize', null, { retries: 1, ...options })).describe();
    expect(spec.retry).toMatchObject({ backoffMaxMs });
  });

  test('a task stores labels in one order, so that those that ask for the same wait together', async () => {
    const { spec } = await (
      await reeve.submit('resize', null, { on: { zone: 'a', disk: 'ssd' }, memoryMb: 512 })
    ).describe();
    expect(JSON.stringify(spec.on)).toBe('{"disk":"ssd","zone":"a"}');
    expect(spec.memoryMb).toBe(512);
  });

  test('a task stores its tags in one order, so that the same tags are the same task', async () => {
    const id = newTaskId();
    const submit = (tags: Record<string, string>) => reeve.submit('resize', null, { id, tags });
    const { spec } = await (await submit({ region: 'eu', customer: '42' })).describe();
    expect(JSON.stringify(spec.tags)).toBe('{"customer":"42","region":"eu"}');
    await submit({ customer: '42', region: 'eu' });
    await expect(submit({ customer: '43' })).rejects.toMatchObject({ code: 'task_exists' });
  });

  test('a task says which one it repeats, and that is part of what is asked', async () => {
    const id = newTaskId();
    const { taskId } = await reeve.submit('resize', { width: 200 });
    const submit = (retryOf?: string) => reeve.submit('resize', null, { id, ...(retryOf && { retryOf }) });
    expect((await (await submit(taskId)).describe()).spec).toMatchObject({ retryOf: taskId });
    await submit(taskId);
    await expect(submit(newTaskId())).rejects.toMatchObject({ code: 'task_exists' });
    await expect(submit(id)).rejects.toMatchObject({ code: 'invalid_task', message: 'a task cannot repeat itself' });
  });

  test('a task that somebody has moved to another queue is still the one that is submitted again', async () => {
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

  test('a command stores its words, directory and variables', async () => {
    const task = await reeve.submitCommand(['ls', '-l'], { cwd: '/tmp', env: { A: '1' }, repeat: 'once' });
    const { spec } = await task.describe();
    expect(spec).toMatchObject({
      work: { kind: 'command', argv: ['ls', '-l'], cwd: '/tmp', env: { A: '1' } },
      repeat: 'once',
    });
  });

  test('a payload that does not fit its handler is refused before anything is sent', async () => {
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
    ['a BigInt', 1n, 'BigInt'],
  ])('a payload with %s is refused', async (_what, payload, message) => {
    await expect(reeve.submit('a', payload)).rejects.toMatchObject({
      code: 'invalid_task',
      message: expect.stringContaining(message),
    });
  });

  test('a payload with 1,000 levels is stored', async () => {
    const payload = nested(1_000);
    expect((await (await reeve.submit('a', payload)).describe()).spec.work).toEqual({
      kind: 'handler',
      handler: 'a',
      payload,
    });
  });

  test.each<[TaskRequest, string]>([
    [{ handler: '' }, 'the name of the handler is empty'],
    [{ handler: 'a', queue: 'no spaces' }, '"no spaces" is not a queue'],
    [{ handler: 'a', priority: 1_001 }, 'priority is 1001'],
    [{ handler: 'a', timeoutMs: -1 }, 'timeoutMs is -1'],
    [{ handler: 'a', delayMs: Number.NaN }, 'delayMs is NaN'],
    [{ handler: 'a', delayMs: 8.7e15 }, 'delayMs is 8700000000000000'],
    [{ handler: 'a', retries: 1.5 }, 'retries is 1.5'],
    [{ handler: 'a', retries: 1, repeat: 'once' }, 'runs once cannot have retries'],
    [{ handler: 'a', keys: ['customer'] }, '"customer" is not a key'],
    [{ handler: 'a', keys: ['a:1', 'a:2', 'a:3', 'a:4', 'a:5'] }, 'at most 4 keys'],
    [{ handler: 'a', memoryMb: 0 }, 'memoryMb is 0'],
    [{ handler: 'a', tags: { 'no spaces': 'x' } }, '"no spaces" is "x", and no tag'],
    [{ handler: 'a', tags: { customer: '' } }, '"customer" is "", and no tag'],
    [{ handler: 'a', tags: { customer: 'x'.repeat(257) } }, 'and no tag'],
    [
      { handler: 'a', tags: Object.fromEntries([...'abcdefghijklmnopq'].map((name) => [name, '1'])) },
      'at most 16 tags',
    ],
    [{ handler: 'a', on: { '': 'a' } }, 'on: "" is "a", and no label'],
    [{ handler: 'a', on: null as never }, 'on is null'],
    [{ handler: 'a', on: Object.fromEntries([...'abcdefghi'].map((name) => [name, ''])) }, 'at most 8 labels'],
    [{ argv: [] }, 'the command is empty'],
    [{ handler: 'a', id: 'x' }, '"x" is not a task id'],
    [{ handler: 'a', retryOf: 'x' }, '"x" is not a task id'],
    [{ handler: 'a', retryOf: null as never }, '"null" is not a task id'],
    [{ handler: 'a', payload: 'x'.repeat(300_000) }, 'submit the address of a large payload'],
  ])('%j is refused: %s', async (request, message) => {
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
    ['a number as text', (sdk) => sdk.submit('a', 1, { priority: '5' as never }), 'priority is "5"'],
    ['one key instead of a list', (sdk) => sdk.submit('a', 1, { keys: 'b' as never }), 'keys is "b"'],
    [
      'a label without a value',
      (sdk) => sdk.submit('a', 1, { on: { zone: undefined as never } }),
      '"zone" is undefined',
    ],
    ['labels in a map', (sdk) => sdk.submit('a', 1, { on: new Map([['zone', 'a']]) as never }), 'an object of labels'],
    ['a function as payload', (sdk) => sdk.submit('a', () => 1), 'a function cannot be the payload'],
    ['a handler without a name', (sdk) => sdk.submit(handler({ run: () => 1 }) as never, 1), 'no handler with a name'],
    ['no handler', (sdk) => sdk.submit(undefined as never), 'no handler with a name'],
    ['a name for a request', (sdk) => sdk.submitAll(['resize' as never]), '"resize" is no task'],
  ])('%s, which types would not allow, is refused before anything is sent', async (_what, submit, message) => {
    await expect(submit(reeve)).rejects.toMatchObject({
      code: 'invalid_task',
      message: expect.stringContaining(message),
    });
  });

  test('a variable that is undefined is not set', async () => {
    const env = { A: '1', B: undefined } as unknown as Record<string, string>;
    const { spec } = await (await reeve.submitCommand(['ls'], { env })).describe();
    expect(spec.work).toMatchObject({ env: { A: '1' } });
  });

  test('a payload that is too large is refused with advice', async () => {
    const submitting = reeve.submit('resize', 'x'.repeat(2_000_000));
    await expect(submitting).rejects.toMatchObject({ code: 'invalid_task', message: expect.stringContaining('bytes') });
  });

  test('one id twice makes one task', async () => {
    const id = newTaskId();
    await reeve.submit('resize', { file: 'a' }, { id });
    await reeve.submit('resize', { file: 'a' }, { id });
    const { tasks } = await reeve.list({ limit: 1_000 });
    expect(tasks.filter(({ taskId }) => taskId === id)).toHaveLength(1);
  });

  test('the submit that has made a task knows it, also when the answer is lost', async () => {
    const proxy = await startFaultProxy(stage.port);
    const far = await stage.reeve({ connect: proxy.address });
    await far.submit('resize');
    const id = newTaskId();
    proxy.stall('to_client');
    const submitting = far.submit('resize', { file: 'a' }, { id });
    const isThere = async () => (await stage.client.exists(stage.layout.task(id))) !== undefined;
    await eventually(isThere, { what: 'it is there' });
    proxy.cut();
    proxy.resume();
    const again = await reeve.submit('resize', { file: 'a' }, { id });
    expect([await submitting, again].map((task) => SubmittedTask.hasMade(task))).toEqual([true, false]);
  });

  test('an id that another task has is refused', async () => {
    const id = newTaskId();
    await reeve.submit('resize', { file: 'a' }, { id });
    await expect(reeve.submit('resize', { file: 'b' }, { id })).rejects.toMatchObject({
      code: 'task_exists',
      facts: { taskId: id },
    });
  });

  test('below a root where no master has ever run is refused', async () => {
    const elsewhere = await stage.reeve({ root: '/elsewhere' });
    await expect(elsewhere.submit('resize')).rejects.toMatchObject({ code: 'not_initialised' });
  });
});

describe('submitting many', () => {
  test('gives the handles in the order of the requests, batch by batch', async () => {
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

  test('submits all that came before a stream failed, and then fails as the stream did', async () => {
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

  test('asks the stream for no more than a few batches ahead', async () => {
    let asked = 0;
    function* stream(): Generator<TaskRequest> {
      for (; asked < 1_000; asked += 1) yield { handler: 'count' };
    }
    for await (const _tasks of reeve.submitMany(stream(), { batchMax: 10 })) break;
    expect(asked).toBeLessThanOrEqual(50);
  });
});

test('giving up says what was waited for, and under which id to try again', async () => {
  const halted = await Stage.open();
  const patient = await halted.reeve({ timeoutMs: 300 });
  await halted.halt();
  const error = await patient.submit('resize').catch((reason: unknown) => reason);
  expect(error).toMatchObject({
    code: 'deadline_exceeded',
    message: expect.stringContaining(`no coordinator serves at 127.0.0.1:${halted.port}`),
    facts: { taskId: expect.any(String), advice: expect.stringContaining('without doing it twice') },
  });
});

describe('connecting', () => {
  test('where nobody listens is refused with the address and what to do', async () => {
    const connecting = connect({ connect: '127.0.0.1:1', connectTimeoutMs: 300 });
    await expect(connecting).rejects.toMatchObject({
      code: 'unreachable',
      message: 'no coordinator answers at 127.0.0.1:1',
      facts: { advice: expect.stringContaining('reeve up') },
    });
  });

  test.each<[string, unknown]>([
    ['an address that is none', { connect: 'a b' }],
    ['the address alone', '127.0.0.1:2181'],
    ['a list of addresses', { connect: ['127.0.0.1:2181'] }],
    ['a root that is no path', { root: 7 }],
    ['a time with a unit', { timeoutMs: '30s' }],
  ])('with %s is refused', async (_what, options) => {
    await expect(connect(options as never)).rejects.toMatchObject({ code: 'invalid_argument' });
  });
});
