import { hostname } from 'node:os';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { connect } from '@reeve/client';
import type { AuditLog, ChangePreview, Failures, Overview, TaskPage } from '@reeve/console/answers';
import { LinkStore } from '@reeve/console/links';
import { runWorker } from '@reeve/library';
import { startReeve, type TestReeve } from '@reeve/library/testing';
import { newTaskId } from '@reeve/sdk';
import { atTestEnd, eventually, eventuallyPasses, startFaultProxy } from '@reeve/testkit';
import { startConsole, type TestConsole } from '../console-stage.ts';

jest.setTimeout(60_000);

const broken = new Set(['disk']);
const handlers = {
  add: ({ a, b }: { readonly a: number; readonly b: number }) => a + b,
  write: ({ to }: { readonly to: string }) => {
    if (broken.has(to)) throw new TypeError(`no space left on ${to}, write '/tmp/${Math.random()}'`);
    return 'written';
  },
  album: (pages: number, { submit }: { readonly submit: (handler: string) => Promise<unknown> }) =>
    Promise.all(Array.from({ length: pages }, () => submit('page'))).then(() => pages),
  page: () => 'printed',
  hold: (_: null, { signal }: { readonly signal: AbortSignal }) =>
    new Promise<void>((resolve) => {
      signal.addEventListener('abort', () => resolve(), { once: true });
    }),
};

let reeve: TestReeve;
let it: TestConsole;

beforeAll(async () => {
  reeve = await startReeve({ handlers, onError: () => {} });
  atTestEnd(reeve.stop);
  it = await startConsole(reeve.connect);
}, 90_000);

/** Waits until `count` tasks match the filter, and returns them. */
async function tasksOf(filter: string, count: number): Promise<TaskPage['tasks']> {
  let page: TaskPage | undefined;
  await eventually(
    async () => {
      page = await it.ask<TaskPage>(`/tasks?${filter}`);
      return page.tasks.length === count;
    },
    { what: `${count} tasks fit ${filter}` },
  );
  return page?.tasks ?? [];
}

describe('the HTTP API', () => {
  test('submits a task and waits for its result', async () => {
    const { taskId } = await it.ask('/tasks', { handler: 'add', payload: { a: 1, b: 2 } });
    const report = await it.ask(`/tasks/${taskId}?waitMs=30000`);
    expect(report).toMatchObject({ state: 'succeeded', status: { result: 3 } });
  });

  test('returns the URL of a new task in the Location header', async () => {
    const headers = { authorization: `Bearer ${it.key}`, 'content-type': 'application/json' };
    const body = JSON.stringify({ handler: 'add', payload: { a: 1, b: 2 } });
    const made = await it.send('/api/v1/tasks', { method: 'POST', headers, body });
    const { taskId } = JSON.parse(made.body) as { readonly taskId: string };
    expect([made.status, made.headers.location]).toEqual([201, `/api/v1/tasks/${taskId}`]);
  });

  test('creates one task per id, and rejects a different task with that id', async () => {
    const headers = { authorization: `Bearer ${it.key}`, 'content-type': 'application/json' };
    const submit = async (id: string, task: object) => {
      const body = JSON.stringify({ handler: 'add', ...task });
      const answer = await it.send(`/api/v1/tasks/${id}`, { method: 'PUT', headers, body });
      return [answer.status, (JSON.parse(answer.body) as { readonly taskId: string }).taskId];
    };
    const [id, unique] = [newTaskId(), newTaskId()];
    const payload = { a: 1, b: 2 };
    const atOnce = await Promise.all([submit(id, { payload }), submit(id, { payload })]);
    expect(atOnce.map(([status]) => status).toSorted()).toEqual([200, 201]);
    expect(await submit(id, { payload })).toEqual([200, id]);
    expect(await submit(id, { payload: 3 })).toEqual([409, id]);
    const held = { queue: 'nowhere', unique: 'sum' };
    expect([await submit(unique, held), await submit(unique, held)]).toEqual([201, 200].map((how) => [how, unique]));
    expect(await submit(newTaskId(), held)).toEqual([200, unique]);
    await it.ask(`/tasks/${unique}/cancel`, {});
  });

  test('accepts JSON lines and answers each line', async () => {
    const lines = [
      '{"handler":"add","payload":{"a":1,"b":1},"queue":"default"}',
      '{"handler":',
      '',
      '{"handler":"add","retris":1}',
    ];
    const headers = { authorization: `Bearer ${it.key}`, 'content-type': 'application/x-ndjson' };
    const { body } = await it.send('/api/v1/tasks', { method: 'POST', headers, body: [...lines, lines[0]].join('\n') });
    const answers = body
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(answers).toEqual([
      { line: 1, taskId: expect.any(String) },
      { line: 2, problem: expect.objectContaining({ code: 'invalid_argument' }) },
      { line: 4, problem: expect.objectContaining({ advice: expect.stringContaining('"retries"') }) },
      { line: 5, taskId: expect.any(String) },
    ]);
  });

  test('responds with 404 for an unknown task, schedule or route', async () => {
    expect(await it.ask(`/tasks/${newTaskId()}?waitMs=1000`)).toMatchObject({ status: 404, code: 'task_unknown' });
    expect(await it.ask('/schedules/none')).toMatchObject({ status: 404, code: 'schedule_unknown' });
    expect(await it.ask('/nothing')).toMatchObject({ status: 404, code: 'not_found' });
  });

  test('serves an OpenAPI document with parameters and schemas', async () => {
    const { openapi, paths } = await it.ask<{ openapi: string; paths: Record<string, object> }>('/openapi.json');
    expect(openapi).toBe('3.1.0');
    const anyOf = ['TaskRequest', 'SignalledTaskRequest'].map((name) => ({ $ref: `#/components/schemas/${name}` }));
    expect(paths['/api/v1/tasks']).toMatchObject({
      get: { parameters: expect.arrayContaining([expect.objectContaining({ name: 'state', in: 'query' })]) },
      post: { requestBody: { content: { 'application/json': { schema: { anyOf } } } } },
    });
    expect(paths['/api/v1/tasks/{id}']).toMatchObject({
      put: { responses: { 200: { description: 'Already exists' }, 201: { description: 'Created' } } },
    });
  });
});

describe('tasks that fail with the same cause', () => {
  test('are grouped, previewed, and retried without touching later failures', async () => {
    const write = () => it.ask('/tasks', { handler: 'write', payload: { to: 'disk' } });
    await Promise.all([write(), write(), write()]);
    await tasksOf('state=failed&handler=write', 3);
    const { causes } = await it.ask<Failures>('/failures?handler=write');
    expect(causes).toMatchObject([
      { tasks: 3, error: { code: 'handler_failed', message: "no space left on disk, write '…'" } },
    ]);
    await eventuallyPasses(async () =>
      expect(await it.ask('/overview')).toMatchObject({ problems: [{ code: 'failing', tasks: 3, retry: 'possible' }] }),
    );

    const filter = { handler: 'write', cause: causes[0]?.error.cause };
    const preview = await it.ask<ChangePreview>('/tasks/change', { do: 'retry', filter, dryRun: true });
    expect(preview).toMatchObject({ tasks: 3, leftOut: { once: 0 }, by: [{ handler: 'write', tasks: 3 }] });
    const { taskId: later } = await write();
    await tasksOf('state=failed&handler=write', 4);
    broken.clear();
    const { upTo } = preview;
    expect(await it.ask('/tasks/change', { do: 'retry', filter, upTo })).toEqual({
      done: 3,
      skipped: 0,
      failed: 0,
      tasks: 3,
    });
    const [again] = await tasksOf('state=succeeded&handler=write', 3);
    expect(await it.ask(`/tasks/${again?.taskId}`)).toMatchObject({ retried: { by: 'the console' } });
    expect(await tasksOf('state=failed&handler=write', 1)).toMatchObject([{ taskId: later }]);
  });
});

test('the preview of a retry from a release describes only the tasks of that release', async () => {
  const queue = 'released';
  const fail = () => Promise.reject(new TypeError('bug'));
  const taskIds: string[] = [];
  for (const release of ['a', 'b', 'c']) {
    const options = { connect: reeve.connect, release, queues: [queue], handlers: { fail }, onError: () => {} };
    const worker = await runWorker({ ...options, signals: [] });
    const task = await reeve.reeve.submit('fail', null, { queue, once: true });
    await task.finished();
    taskIds.push(task.taskId);
    await worker.drain();
  }
  const { taskId, submittedAt } = (await tasksOf(`state=failed&queue=${queue}`, 3))[1] ?? {};
  expect(taskId).toBe(taskIds[1]);
  const preview = (options: object) =>
    it.ask('/tasks/change', { do: 'retry', filter: { queue }, fromRelease: 'b', dryRun: true, ...options });
  expect(await preview({})).toMatchObject({ tasks: 0, leftOut: { once: 1 } });
  expect(await preview({ once: 'too' })).toMatchObject({
    by: [{ tasks: 1, firstAt: submittedAt, lastAt: submittedAt, latest: taskId }],
  });
  await it.ask('/tasks/change', { do: 'delete', filter: { queue } });
});

test('tags filter task lists and bulk changes', async () => {
  const submit = (customer: string) =>
    it.ask('/tasks', { handler: 'nobody', queue: 'tagged', tags: { customer, region: 'eu' } });
  const [{ taskId }] = await Promise.all([submit('42'), submit('421')]);
  const [found] = await tasksOf('tag.customer=42&queue=tagged', 1);
  expect(found).toMatchObject({ taskId, spec: { tags: { customer: '42', region: 'eu' } } });
  await tasksOf('tag.customer=42&tag.customer=421&tag.region=eu', 2);
  await tasksOf('tag.customer=42&tag.region=us', 0);
  expect(await it.ask('/tasks/groups?by=queue&tag.customer=42')).toMatchObject({ tasks: 1 });
  const change = { do: 'cancel', filter: { 'tag.customer': '42' } };
  expect(await it.ask('/tasks/change', change)).toMatchObject({ done: 1, tasks: 1 });
  await tasksOf('state=cancelled&tag.region=eu', 1);
  expect(await it.ask('/tasks?tag=customer')).toMatchObject({ detail: expect.stringContaining('tag.customer=42') });
  expect(await it.ask('/tasks', { handler: 'add', tags: { 'no tag': 'x' } })).toMatchObject({
    code: 'invalid_task',
    detail: expect.stringContaining('no tag'),
  });
  await it.ask('/tasks/change', { do: 'cancel', filter: { queue: 'tagged' } });
});

test('the parent filter accepts a task id in any case', async () => {
  const submit = (payload: number) => it.ask('/tasks', { handler: 'album', payload });
  const [{ taskId }] = await Promise.all([submit(2), submit(1)]);
  await tasksOf(`state=succeeded&parent=${String(taskId).toUpperCase()}`, 2);
  expect(await it.ask(`/tasks/groups?by=handler&parent=${taskId}`)).toMatchObject({
    groups: [{ handler: 'page', tasks: 2 }],
    tasks: 2,
  });
  expect(await it.ask('/tasks?parent=album')).toMatchObject({ code: 'invalid_task' });
});

test('the retryOf filter finds an edited rerun', async () => {
  const { taskId } = await it.ask('/tasks', { handler: 'add', payload: { a: 1, b: 2 } });
  const { taskId: again } = await it.ask('/tasks', { handler: 'add', payload: { a: 1, b: 3 }, retryOf: taskId });
  expect(await it.ask(`/tasks/${again}?waitMs=30000`)).toMatchObject({ spec: { retryOf: taskId } });
  expect(await tasksOf(`retryOf=${taskId}`, 1)).toMatchObject([{ taskId: again }]);
  await tasksOf(`retryOf=${again}`, 0);
  const task = { handler: 'add', retryOf: taskId };
  expect(await it.ask('/schedules/again', { cron: '@daily', task }, 'PUT')).toMatchObject({
    detail: expect.stringContaining('retryOf'),
  });
});

test('the release filter finds tasks by the release of their worker', async () => {
  const place = { connect: reeve.connect, queues: ['released'], signals: [], drainMs: 1 };
  const worker = await runWorker({ ...place, labels: { release: '4f2a' }, handlers: { print: () => 'printed' } });
  atTestEnd(() => worker.stop());
  const { taskId } = await it.ask('/tasks', { handler: 'print', queue: 'released' });
  const found = () => it.ask<TaskPage>('/tasks?release=4f2a&state=succeeded');
  await eventually(async () => (await found()).tasks[0]?.taskId === taskId, {
    what: 'the task is listed',
    deadlineMs: 40_000,
  });
  expect((await it.ask<TaskPage>('/tasks?release=4f2b')).tasks).toEqual([]);
  await worker.stop();
  expect(await it.ask(`/tasks/${taskId}`)).toMatchObject({ attempts: [{ host: hostname(), release: '4f2a' }] });
  const later = await startConsole(reeve.connect);
  const isFound = async () => (await later.ask<TaskPage>('/tasks?release=4f2a')).tasks.length === 1;
  await eventually(isFound, { what: 'a new console finds the task by its former worker', deadlineMs: 40_000 });
});

test('the text filter searches payloads and requires the "payloads" right', async () => {
  const payload = { order: 'Z-4711', to: 'Ada Lovelace' };
  const { taskId } = await it.ask('/tasks', { handler: 'nobody', queue: 'searched', payload });
  expect(await tasksOf('text=ada%20love&queue=searched', 1)).toMatchObject([{ taskId }]);
  const { taskId: command } = await it.ask('/tasks', { argv: ['convert', 'z-4711.png'], queue: 'searched' });
  expect(await tasksOf('text=z-4711&command=convert', 1)).toMatchObject([{ taskId: command }]);

  const { key } = await it.ask<{ key: string }>('/tokens', { name: 'looks', may: ['read', 'operate'] });
  const headers = { authorization: `Bearer ${key}`, 'content-type': 'application/json' };
  const body = JSON.stringify({ do: 'cancel', filter: { text: 'ada' }, dryRun: true });
  const answers = [
    await it.send('/api/v1/tasks?text=ada', { headers }),
    await it.send('/api/v1/tasks/groups?text=ada', { headers }),
    await it.send('/api/v1/failures?text=ada', { headers }),
    await it.send('/api/v1/tasks/change', { method: 'POST', headers, body }),
  ];
  for (const { status, body: told } of answers)
    expect([status, JSON.parse(told)]).toMatchObject([403, { detail: expect.stringContaining('"payloads" right') }]);
  await it.ask('/tasks/change', { do: 'cancel', filter: { text: 'z-4711' } });
  await tasksOf('state=cancelled&queue=searched', 2);
});

test('Idempotency-Key creates one task and rejects a different one', async () => {
  const id = newTaskId();
  const send = (key: string, body: object = {}) => {
    const headers = { authorization: `Bearer ${it.key}`, 'content-type': 'application/json', 'idempotency-key': key };
    return it.send('/api/v1/tasks', {
      method: 'POST',
      headers,
      body: JSON.stringify({ handler: 'nobody', queue: 'nowhere', ...body }),
    });
  };
  const answers = [await send(id), await send(`"${id}"`)];
  expect(answers.map(({ status, body }) => [status, JSON.parse(body)])).toEqual(
    [1, 2].map(() => [201, { taskId: id }]),
  );
  const texts = [await send('order-7'), await send('"order-7"'), await send('order-8')];
  const [first, again, other] = texts.map(({ body }) => JSON.parse(body) as { taskId: string });
  expect(again).toEqual({ taskId: first?.taskId, joined: true });
  expect(other?.taskId).not.toBe(first?.taskId);
  for (const taskId of [id, first?.taskId, other?.taskId]) await it.ask(`/tasks/${taskId}/cancel`, {});
  // The key stays in effect after the task has finished.
  await it.ask(`/tasks/${first?.taskId}?waitMs=30000`);
  expect(JSON.parse((await send('order-7')).body)).toEqual(again);
  expect(await send('order-7', { payload: 1 })).toMatchObject({ status: 409 });
  expect(await send('order-9', { unique: '9' })).toMatchObject({ status: 400, body: expect.stringContaining('UUID') });
  expect(await send(' ')).toMatchObject({ status: 400 });
});

test('schedules can be created, replaced and deleted with the rights to submit their task', async () => {
  const put = (body: object) => it.ask('/schedules/weekly', body, 'PUT');
  const task = { handler: 'write', payload: 1 };
  expect(await put({ cron: '@weekly', task })).toMatchObject({ result: 'created', next: expect.any(Array) });
  expect(await put({ cron: '@weekly', task })).toMatchObject({ result: 'unchanged' });
  const { next } = await it.ask<{ next: readonly number[] }>('/schedules/weekly/next?count=53');
  expect([next.length, (next[52] ?? 0) - (next[0] ?? 0)]).toEqual([53, 52 * 7 * 24 * 3_600_000]);
  const wrong = [
    [{ cron: '@weekly' }, /task/],
    [{ cron: '@weekly', task: { ...task, delayMs: 5 } }, /delayMs/],
    [{ cron: '@weekly', task: { ...task, retris: 5 } }, /Unknown field "retris" in "task"/],
    [{ cron: '61 * * * *', task }, /61/],
    [{ corn: '@weekly', task }, /corn/],
  ] as const;
  for (const [body, detail] of wrong)
    expect(await put(body)).toMatchObject({ status: 400, detail: expect.stringMatching(detail) });
  const { key } = await it.ask<{ key: string }>('/tokens', { name: 'planner', may: ['operate', 'submit'] });
  const headers = { authorization: `Bearer ${key}`, 'content-type': 'application/json' };
  const body = JSON.stringify({ cron: '@weekly', task: { argv: ['true'] } });
  expect(await it.send('/api/v1/schedules/other', { method: 'PUT', headers, body })).toMatchObject({ status: 403 });
  expect(await it.ask('/schedules/weekly', undefined, 'DELETE')).toEqual({ name: 'weekly', done: 'deleted' });
  expect(await it.ask('/schedules/weekly', undefined, 'DELETE')).toMatchObject({ code: 'schedule_unknown' });
});

describe('a backfill', () => {
  const day = { from: '2026-01-01', until: '2026-01-02' };
  const backfill = (body: object) => it.ask('/schedules/hourly/backfill', body);

  beforeAll(async () => {
    const task = { handler: 'add', payload: { a: 1, b: 2 } };
    // A backfill ignores the start, which keeps real ticks out of the task lists of later tests.
    const rule = { cron: '0 * * * *', timeZone: 'Europe/Berlin', from: '2090-01-01' };
    await it.ask('/schedules/hourly', { ...rule, overlap: 'allow', task }, 'PUT');
  });

  test('can be previewed, is idempotent, and is audited', async () => {
    const [firstAt, lastAt] = [Date.UTC(2025, 11, 31, 23), Date.UTC(2026, 0, 1, 22)];
    const told = { name: 'hourly', tasks: 24, firstAt, lastAt };
    expect(await backfill({ ...day, dryRun: true })).toEqual(told);
    expect(await it.ask('/tasks/groups?schedule=hourly&until=2026-01-03')).toMatchObject({ tasks: 0 });
    expect([await backfill(day), await backfill(day)]).toEqual([told, { name: 'hourly', tasks: 0, skipped: 24 }]);
    await eventually(
      async () => (await it.ask<{ tasks: number }>('/tasks/groups?schedule=hourly&until=2026-01-03')).tasks === 24,
      { what: 'the backfilled tasks are listed' },
    );
    const { entries } = await it.ask<AuditLog>('/audit');
    const noted = entries.filter(({ call }) => call === 'POST /schedules/{name}/backfill');
    expect(noted).toMatchObject([{ about: { schedule: 'hourly', ...day }, times: 2 }]);
  });

  test.each<[string, object, RegExp]>([
    ['too many runs', { ...day, until: '2027-12-31', from: '2020-01-01' }, /more than 10000/],
    ['an empty range', { ...day, until: '2025-12-31' }, /after its start/],
    ['an invalid time', { ...day, from: 'last week' }, /2026-12-31/],
    ['a range in the future', { from: Date.now(), until: Date.now() + 7_200_000 }, /in the future/],
  ])('is rejected for %s, even as a dry run', async (_, body, detail) => {
    const refused = { status: 400, detail: expect.stringMatching(detail) };
    expect(await backfill({ ...body, dryRun: true })).toMatchObject(refused);
    expect(await backfill(body)).toMatchObject(refused);
  });

  test('is rejected for a read-only key', async () => {
    const headers = { authorization: `Bearer ${it.readOnlyKey}`, 'content-type': 'application/json' };
    const asking = { method: 'POST', headers, body: JSON.stringify({ ...day, dryRun: true }) };
    expect(await it.send('/api/v1/schedules/hourly/backfill', asking)).toMatchObject({ status: 403 });
  });
});

test('tasks without a worker are reported as a problem and can be cancelled in bulk', async () => {
  await Promise.all([1, 2].map((payload) => it.ask('/tasks', { handler: 'thumbnail', payload, queue: 'images' })));
  await tasksOf('state=waiting&queue=images', 2);
  const problem = async () => {
    const { problems } = await it.ask<Overview>('/overview');
    return problems.find(({ code }) => code === 'cannot_start');
  };
  await eventuallyPasses(async () => expect((await problem())?.message).toMatch(/\b2\b.*\bimages\b/));
  await it.ask('/tasks/change', { do: 'cancel', filter: { queue: 'images' }, reason: 'no such handler' });
  const [cancelled] = await tasksOf('state=cancelled&queue=images', 2);
  const { status } = await it.ask<{ status: object }>(`/tasks/${cancelled?.taskId}`);
  expect(status).toMatchObject({ cancellation: { by: 'the console', reason: 'no such handler' } });
});

test('the overview reports tasks blocked by a concurrency limit', async () => {
  const submit = () => it.ask('/tasks', { handler: 'hold', keys: ['serial:ada'] });
  await Promise.all([submit(), submit(), submit()]);
  await tasksOf('state=running&handler=hold', 1);
  const held = async () => (await it.ask<Overview>('/overview')).reasons.find(({ code }) => code === 'key_limited');
  await eventuallyPasses(async () =>
    expect(await held()).toMatchObject({
      tasks: 2,
      message: expect.stringContaining('serial:ada'),
    }),
  );
  await it.ask('/tasks/change', { do: 'cancel', filter: { handler: 'hold' } });
});

test('waiting tasks can be moved to another queue, and finished ones deleted', async () => {
  const submit = () => it.ask('/tasks', { handler: 'add', payload: { a: 1, b: 1 }, queue: 'slow' });
  const [one, two] = await Promise.all([submit(), submit()]);
  await tasksOf('state=waiting&queue=slow', 2);
  const move = { do: 'move', filter: { queue: 'slow' } };
  expect(await it.ask('/tasks/change', move)).toMatchObject({ code: 'invalid_argument' });
  expect(await it.ask('/tasks/change', { ...move, to: 'default', dryRun: true })).toMatchObject({ tasks: 2 });
  expect(await it.ask('/tasks/change', { ...move, to: 'default' })).toMatchObject({ done: 2, skipped: 0 });
  for (const { taskId } of [one, two])
    expect(await it.ask(`/tasks/${taskId}?waitMs=20000`)).toMatchObject({
      state: 'succeeded',
      spec: { queue: 'default' },
    });
  const areFound = async () => {
    const page = await it.ask<TaskPage>('/tasks?queue=default&handler=add&state=succeeded');
    return [one, two].every(({ taskId }) => page.tasks.some((task) => task.taskId === taskId));
  };
  await eventually(areFound, { what: 'the console lists the tasks in their new queue' });
  const ended = { do: 'delete', filter: { queue: 'default', handler: 'add', state: 'succeeded' } };
  const { tasks, upTo } = await it.ask<ChangePreview>('/tasks/change', { ...ended, dryRun: true });
  expect(tasks).toBeGreaterThanOrEqual(2);
  expect(await it.ask('/tasks/change', { ...ended, upTo })).toMatchObject({ done: tasks, skipped: 0 });
  expect(await it.ask(`/tasks/${one.taskId}`)).toMatchObject({ status: 404 });
  await tasksOf('state=succeeded&handler=add', 0);
});

test('a move through one console is visible on all consoles', async () => {
  const other = await startConsole(reeve.connect);
  await it.ask('/tasks', { handler: 'add', queue: 'here' });
  const countIn = async (queue: string) => (await other.ask<TaskPage>(`/tasks?queue=${queue}`)).tasks.length;
  await eventually(async () => (await countIn('here')) === 1, { what: 'the other console lists the task' });
  await tasksOf('queue=here', 1);
  expect(await it.ask('/tasks/change', { do: 'move', to: 'there', filter: { queue: 'here' } })).toMatchObject({
    done: 1,
  });
  await tasksOf('queue=there', 1);
  await eventually(async () => (await countIn('there')) === 1, { what: 'the other console lists the moved task' });
});

test('a console indexes tasks submitted before it started', async () => {
  const later = await startConsole(reeve.connect);
  const groups = ({ ask }: TestConsole) => ask<object>('/tasks/groups?by=state,handler');
  await eventuallyPasses(async () => expect(await groups(later)).toEqual(await groups(it)));
});

test('a console with a full index reports completeTo', async () => {
  const small = await startConsole(reeve.connect, { tasksMax: 10 });
  // The next test compares task counts, so these tasks must not outlive this one.
  await Promise.all(Array.from({ length: 12 }, async () => (await reeve.reeve.submit('add', { a: 1, b: 1 })).result()));
  const page = () => small.ask<TaskPage>('/tasks?state=succeeded&handler=add');
  await eventually(async () => (await page()).completeTo !== undefined, { what: 'some are left out' });
  expect((await page()).tasks.length).toBeLessThanOrEqual(10);
  expect(await small.ask('/failures')).toMatchObject({ completeTo: expect.any(Number) });
  expect(await small.ask('/overview')).toMatchObject({ completeTo: expect.any(Number) });
  expect(await it.ask<TaskPage>('/tasks')).not.toHaveProperty('completeTo');
});

test('a console serves stale data during a coordinator outage and catches up afterwards', async () => {
  const proxy = await startFaultProxy(Number(reeve.connect.split(':')[1]));
  const cutOff = await startConsole(proxy.address);
  const overview = () => cutOff.ask<Overview>('/overview');
  await eventually(async () => (await overview()).reading === undefined, { what: 'all tasks are known' });
  const before = await overview();
  const list = await cutOff.ask<TaskPage>('/tasks');
  const client = await connect({ servers: reeve.connect });
  atTestEnd(() => client.close());
  // The console's address is an ephemeral znode of its session.
  const hasSession = async () =>
    (await new LinkStore(client, '/reeve').consoles()).some(({ url }) => url.startsWith(new URL(cutOff.link).origin));
  await eventually(hasSession, { what: 'the console announces its address' });
  proxy.stall('to_server', 'to_client');
  await eventually(async () => (await overview()).away !== undefined, {
    what: 'the console reports the disconnection',
    deadlineMs: 20_000,
  });
  const { problems, tasks } = await overview();
  const failures = before.problems.filter(({ code }) => code === 'failing' || code === 'lost');
  expect(problems).toMatchObject([{ code: 'no_coordinator' }, ...failures]);
  expect({ tasks, list: await cutOff.ask('/tasks') }).toEqual({ tasks: before.tasks, list });
  expect((await cutOff.send('/healthz')).status).toBe(503);
  // The kubelet sends the pod's address as the host.
  expect((await cutOff.send('/healthz?check=live', { headers: { host: '10.1.2.3:7338' } })).status).toBe(200);

  // The outage outlasts the session, so the watch is lost and misses this task.
  const { taskId } = await it.ask('/tasks', { handler: 'add', payload: { a: 3, b: 3 } });
  await eventually(async () => !(await hasSession()), { what: 'the session expires', deadlineMs: 30_000 });
  proxy.resume();
  const isRight = async () => {
    const [newest] = (await cutOff.ask<TaskPage>('/tasks?limit=1')).tasks;
    return (await overview()).away === undefined && newest?.taskId === taskId && newest?.state === 'succeeded';
  };
  await eventually(isRight, { what: 'the console lists the task submitted during the outage' });
});
