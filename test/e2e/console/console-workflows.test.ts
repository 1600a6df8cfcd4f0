import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import type { AuditLog, WorkflowReport, Workflows } from '@reeve/console/answers';
import { startReeve } from '@reeve/library/testing';
import { newTaskId } from '@reeve/sdk';
import { atTestEnd, eventually, eventuallyPasses } from '@reeve/testkit';
import { startConsole, type TestConsole } from '../console-stage.ts';

jest.setTimeout(60_000);

const broken = new Set<unknown>();
const handlers = {
  list: (count: number) => Array.from({ length: count }, (_, at) => at),
  work: (item: unknown) => {
    if (broken.has(item)) throw new TypeError(`cannot do ${item}`);
    return item;
  },
};

const workflow = {
  steps: {
    list: { task: { handler: 'list', payload: { $from: 'input' } } },
    each: { task: { handler: 'work' }, each: { $from: 'list' } },
    last: { task: { handler: 'work', payload: { $from: 'each' } }, after: 'each' },
    clean: { task: { handler: 'work', payload: 'clean' }, after: 'each', run: 'finished' },
  },
};

let it: TestConsole;

beforeAll(async () => {
  const reeve = await startReeve({ handlers, onError: () => {} });
  atTestEnd(reeve.stop);
  it = await startConsole(reeve.connect);
}, 90_000);

/** Submits the workflow and waits for it to finish. */
async function run(name: string, input: number): Promise<string> {
  const { taskId } = await it.ask<{ readonly taskId: string }>('/workflows', { name, workflow, input });
  await it.ask(`/tasks/${taskId}?waitMs=30000`);
  return taskId;
}

/** Waits until the steps have the expected states. */
function stepsAre(taskId: string, wanted: readonly object[]): Promise<void> {
  return eventuallyPasses(async () => expect(await it.ask(`/workflows/${taskId}`)).toMatchObject({ steps: wanted }));
}

describe('a workflow over HTTP', () => {
  test('can be submitted, inspected, and retried from its failure or from a step', async () => {
    broken.add(2);
    const taskId = await run('numbers', 4);
    const failed = { name: 'each', after: ['list'], state: 'failed', tasks: { succeeded: 3, failed: 1 } };
    await stepsAre(taskId, [
      { name: 'list', state: 'succeeded', tasks: { succeeded: 1 }, startedAt: expect.any(Number) },
      { ...failed, message: 'cannot do 2', taskId: expect.any(String) },
      { name: 'last', state: 'skipped', why: 'upstream_failed' },
      { name: 'clean', state: 'succeeded' },
    ]);
    const failure = (await it.ask<WorkflowReport>(`/workflows/${taskId}`)).steps[1]?.taskId;
    expect(await it.ask(`/tasks/${failure}`)).toMatchObject({ status: { error: { message: 'cannot do 2' } } });

    broken.clear();
    expect(await it.ask(`/workflows/${taskId}/retry`, { from: 'nothing' })).toMatchObject({
      status: 400,
      code: 'invalid_argument',
      detail: expect.stringMatching(/"nothing".*"list", "each", "last", "clean"/),
    });
    expect(await it.ask(`/workflows/${taskId}/retry`, {})).toMatchObject({
      status: 409,
      code: 'retry_refused',
      reason: 'work_in_place',
      inPlace: [{ taskId, name: 'clean' }],
      advice: expect.stringContaining('--keep'),
    });
    const plan = { taskId, reopen: [{ name: 'each[2]', childId: failure }], discard: [], kept: [{ name: 'clean' }] };
    const retry = (body: object) => it.ask(`/workflows/${taskId}/retry`, { keep: true, ...body });
    expect(await retry({ dryRun: true })).toMatchObject({ ...plan, done: 'planned' });
    expect(await retry({})).toMatchObject({ ...plan, done: 'retried' });
    await it.ask(`/tasks/${taskId}?waitMs=30000`);
    const good = (name: string) => ({ name, state: 'succeeded' });
    await stepsAre(taskId, [good('list'), { ...good('each'), tasks: { succeeded: 4 } }, good('last'), good('clean')]);

    await it.ask(`/workflows/${taskId}/retry`, { from: 'last', by: 'ada' });
    await it.ask(`/tasks/${taskId}?waitMs=30000`);
    await stepsAre(taskId, [good('list'), good('each'), good('last'), good('clean')]);
    const { entries } = await it.ask<AuditLog>('/audit');
    const ours = entries.filter(({ call }) => call.includes('workflows'));
    expect(ours.map(({ call, about }) => [call, about])).toEqual([
      ['POST /workflows/{id}/retry', { id: taskId, from: 'last' }],
      ['POST /workflows/{id}/retry', { id: taskId, keep: true }],
      ['POST /workflows', { workflow: 'numbers', queue: 'default' }],
    ]);
  });

  test('is listed once, with its latest run', async () => {
    await run('often', 0);
    const latest = await run('often', 1);
    const runs = async () => (await it.ask<Workflows>('/workflows')).workflows.find(({ name }) => name === 'often');
    await eventually(async () => (await runs())?.runs.succeeded === 2, { what: 'both runs are counted' });
    expect(await runs()).toMatchObject({ latest: { taskId: latest, state: 'succeeded' } });
  });

  test('is created once per Idempotency-Key, and is validated', async () => {
    const headers = { authorization: `Bearer ${it.key}`, 'content-type': 'application/json' };
    const send = async (body: object, key: string) => {
      const asking = { method: 'POST', headers: { ...headers, 'idempotency-key': key }, body: JSON.stringify(body) };
      const answer = await it.send('/api/v1/workflows', asking);
      return { status: answer.status, location: answer.headers.location, ...(JSON.parse(answer.body) as object) };
    };
    const made = await send({ name: 'once', workflow, input: 0 }, 'a');
    expect(made).toEqual({
      status: 201,
      location: expect.stringContaining('/api/v1/tasks/'),
      taskId: expect.any(String),
    });
    expect(await send({ name: 'once', workflow, input: 0 }, 'a')).toEqual({ ...made, joined: true });
    expect(await send({ name: 'once', workflow, input: 1 }, 'a')).toMatchObject({ status: 409, code: 'task_exists' });
    const wrong = [
      [{ name: 'a b', workflow }, 'Invalid workflow name "a b"'],
      [{ name: 'a' }, '"workflow": must be an object with "steps"'],
      [{ name: 'a', workflow, retries: 3 }, 'Unknown field "retries"'],
      [
        { name: 'a', workflow: { steps: { b: { task: { handler: 'c', timout: '5m' } } } } },
        'Step b: Unknown task option "timout"',
      ],
      [
        { name: 'a', workflow: { steps: { b: { task: { handler: 'c' }, after: 'd' } } } },
        'Step b runs after the unknown step "d"',
      ],
    ] as const;
    for (const [body, detail] of wrong)
      expect(await send(body, 'b')).toMatchObject({ status: 400, detail: expect.stringContaining(detail) });
  });

  test('branches in version 3, and is refused without a version', async () => {
    const task = { handler: 'work' };
    const steps = { backup: { when: { value: 1, equals: 2 }, task }, purge: { after: 'backup', task } };
    const headers = { authorization: `Bearer ${it.key}`, 'content-type': 'application/json' };
    const body = JSON.stringify({ name: 'purge', workflow: { steps } });
    expect(await it.send('/api/v1/workflows', { method: 'POST', headers, body })).toMatchObject({
      status: 400,
      body: expect.stringContaining('If backup is skipped'),
    });
    const joined = { ...steps, check: { task }, report: { afterAny: ['purge', 'check'], task } };
    const request = { name: 'purge', workflow: { version: 3, steps: joined } };
    const { taskId } = await it.ask<{ readonly taskId: string }>('/workflows', request);
    await stepsAre(taskId, [
      { why: 'condition' },
      { why: 'upstream_skipped', message: 'it needs backup, which has not succeeded' },
      { state: 'succeeded' },
      { state: 'succeeded', afterAny: ['purge', 'check'] },
    ]);
  });

  test('is not found under an ordinary or unknown task id', async () => {
    const { taskId } = await it.ask('/tasks', { handler: 'work' });
    expect(await it.ask(`/workflows/${taskId}`)).toMatchObject({
      status: 400,
      code: 'invalid_argument',
      advice: expect.stringContaining(`reeve tasks get ${taskId}`),
    });
    expect(await it.ask(`/workflows/${taskId}/retry`, {})).toMatchObject({ status: 400 });
    expect(await it.ask(`/workflows/${newTaskId()}`)).toMatchObject({ status: 404, code: 'task_unknown' });
    const broken = await it.ask('/tasks', { handler: 'workflow:odd', payload: 1 });
    expect(await it.ask(`/workflows/${broken.taskId}`)).toMatchObject({ status: 400, code: 'invalid_argument' });
  });
});

describe('a caller who submits a workflow', () => {
  const inner = (task: object) => ({ workflow: { steps: { inner: { task } } } });
  const within = (payload: unknown) => ({ handler: 'workflow:inner', queue: 'images', payload });
  const inImages = { handler: 'work', queue: 'images' };

  test.each<[string, object, number]>([
    ['a handler', inImages, 201],
    ['a command', { argv: ['true'], queue: 'images' }, 403],
    ['a task of another queue', { handler: 'work' }, 403],
    ['a workflow with a handler', within(inner(inImages)), 201],
    ['a workflow with a command', within(inner({ argv: ['true'], queue: 'images' })), 403],
    ['a workflow that comes from elsewhere', within({ $from: 'input' }), 403],
    ['a workflow whose definition is a reference', within({ workflow: { $from: 'input' } }), 403],
    [
      'a computed unique key that replaces',
      { ...inImages, unique: JSON.parse('{"key":{"$from":"input"},"then":"replace"}') },
      403,
    ],
  ])('needs the rights for each step: %s', async (_, task, status) => {
    const name = `key-${newTaskId()}`;
    const { key } = await it.ask<{ key: string }>('/tokens', { name, may: ['submit'], queues: ['images'] });
    const headers = { authorization: `Bearer ${key}`, 'content-type': 'application/json' };
    const steps = { only: { task } };
    const ways = [
      ['/workflows', { name: 'outer', queue: 'images', workflow: { steps } }],
      ['/tasks', { handler: 'workflow:outer', queue: 'images', payload: { workflow: { steps } } }],
    ] as const;
    for (const [path, body] of ways) {
      const answer = await it.send(`/api/v1${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
      expect([path, answer.status]).toEqual([path, status]);
    }
  });

  test.each<[string, readonly string[], object, number]>([
    ['a handler, without "submit"', ['operate'], { handler: 'work' }, 403],
    ['a command, without "commands"', ['operate', 'submit'], { argv: ['true'] }, 403],
    ['a handler', ['operate', 'submit'], { handler: 'work' }, 200],
  ])('needs the same rights to correct it in a retry: %s', async (_, may, task, status) => {
    const taskId = await run('corrected', 0);
    const { key } = await it.ask<{ key: string }>('/tokens', { name: `key-${newTaskId()}`, may });
    const headers = { authorization: `Bearer ${key}`, 'content-type': 'application/json' };
    const body = JSON.stringify({ workflow: { steps: { ...workflow.steps, added: { task } } } });
    expect(await it.send(`/api/v1/workflows/${taskId}/retry`, { method: 'POST', headers, body })).toMatchObject({
      status,
    });
  });

  test('cannot submit a step to the notification queue', async () => {
    const steps = { tell: { task: { handler: 'reeve.notify', queue: 'reeve-notify' } } };
    expect(await it.ask('/workflows', { name: 'tell', workflow: { steps } })).toMatchObject({ code: 'not_allowed' });
  });

  test('sees only what the API key allows', async () => {
    const taskId = await run('secret', 1);
    const { key } = await it.ask<{ key: string }>('/tokens', { name: 'looks', may: ['read'] });
    const { body } = await it.send(`/api/v1/workflows/${taskId}`, { headers: { authorization: `Bearer ${key}` } });
    expect(JSON.parse(body)).toMatchObject({ task: { omitted: ['payload', 'result', 'log'] } });
    expect(body).not.toContain('$from');
  });
});
