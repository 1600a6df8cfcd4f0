import { join } from 'node:path';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import type { Failures } from '@reeve/console/answers';
import { startReeve } from '@reeve/library/testing';
import { connect, type Reeve, type TaskId, type TaskPage } from '@reeve/sdk';
import { changeTasks } from '@reeve/sdk/changing';
import { getSession } from '@reeve/sdk/following';
import { connect as connectHttp } from '@reeve/sdk-core/http';
import { TaskChangesStore } from '@reeve/task-store';
import { atTestEnd, eventually, eventuallyPasses, startProcess, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { TaskReader } from '../../../apps/console/src/cache/task-reader.ts';
import { TaskWatcher } from '../../../apps/console/src/cache/task-watcher.ts';
import { browserPath, openPage, startBrowser } from '../browser.ts';
import { startConsole, type TestConsole } from '../console-stage.ts';
import { Member, reeve } from '../fleet.ts';
import { expectCount } from '../page-assertions.ts';

jest.setTimeout(120_000);

const NUMBERS = Array.from({ length: 20_000 }, (_, at) => `${at + 1}\n`).join('');
const dataDir = join(temporaryDirectory(), 'history');
let address: string;
let sdk: Reeve;
let web: TestConsole;
let history: TestProcess;
/** `live` is still in the tree, and the others exist only in history. */
let ids: Readonly<Record<'loud' | 'failed' | 'live' | 'tagged' | 'workflow', TaskId>>;

async function run(...words: readonly string[]) {
  const process = new TestProcess(reeve(...words, '--connect', address), {});
  const { code } = await process.exited;
  return { code, stdout: process.stdout, stderr: process.stderr };
}

function startHistory(): Promise<TestProcess> {
  const argv = reeve('history', '--connect', address, '--data-dir', dataDir, '--port', '0');
  return startProcess(argv, { ready: /History started/, readyDeadlineMs: 60_000 });
}

function waitUntilArchived(taskIds: readonly TaskId[]): Promise<unknown> {
  const areArchived = async () => (await getSession(sdk).history.get(taskIds)).size === taskIds.length;
  return eventually(areArchived, { what: 'the tasks are archived' });
}

/** Waits until the tasks are archived, and then deletes them from the tree as retention does. */
async function expire(taskIds: readonly TaskId[]): Promise<void> {
  const { connection, layout } = getSession(sdk);
  await waitUntilArchived(taskIds);
  await connection.run((session) => new TaskChangesStore(session, layout).remove(taskIds));
}

async function listAll(options: Parameters<Reeve['list']>[0]): Promise<readonly TaskId[]> {
  const page = await sdk.list(options);
  const rest = page.next === undefined ? [] : await listAll({ ...options, before: page.next });
  return [...page.tasks.map(({ taskId }) => taskId), ...rest];
}

beforeAll(async () => {
  const cluster = await startReeve();
  atTestEnd(cluster.stop);
  address = cluster.connect;
  const worker = new Member('worker', 'w', ['--queues', 'jobs', '--commands', '--connect', address]);
  atTestEnd(() => worker.stop());
  worker.start();
  [sdk, history] = await Promise.all([connect({ connect: address }), startHistory(), worker.ready()]);
  atTestEnd(() => sdk.close());
  const submit = async (line: string, customer: string) =>
    (await sdk.submitCommand(['sh', '-c', line], { queue: 'jobs', retries: 0, tags: { customer } })).taskId;
  const steps = { a: { task: { argv: ['true'] } }, b: { task: { argv: ['true'] }, after: ['a'] } };
  ids = {
    loud: await submit('seq 20000', '42'),
    failed: await submit('echo disk full >&2; exit 3', '42'),
    live: await submit('true', '42'),
    tagged: await submit('true', '7'),
    workflow: (await sdk.workflows.submit('two', { steps }, null, { queue: 'jobs' })).taskId,
  };
  await Promise.all(Object.values(ids).map((taskId) => sdk.task(taskId).finished()));
  await expire((await listAll({})).filter((taskId) => taskId !== ids.live));
  await worker.stop();
  web = await startConsole(address);
  await waitUntilArchived([ids.live]);
  await eventually(async () => (await web.ask('/tasks/groups')).reading === undefined, { what: 'the index is loaded' });
}, 120_000);

describe('archived tasks', () => {
  test('are found by more concurrent lookups than history runs at once', async () => {
    const clients = await Promise.all(Array.from({ length: 6 }, () => connect({ connect: address })));
    for (const client of clients) atTestEnd(() => client.close());
    const lookups = clients.flatMap((client) => Array.from({ length: 50 }, () => client.task(ids.failed).describe()));
    expect((await Promise.all(lookups)).filter(({ archived }) => archived)).toHaveLength(300);
  });

  test('are found by describe(), result() and tasks get', async () => {
    expect(await sdk.task(ids.failed).describe()).toMatchObject({ state: 'failed', archived: true });
    expect(await sdk.task(ids.tagged).result()).toMatchObject({ exitCode: 0 });
    await expect(sdk.task(ids.failed).result()).rejects.toMatchObject({ code: 'task_failed' });
    await expect(sdk.task(ids.failed).cancel()).rejects.toMatchObject({ code: 'task_finished' });
    await expect(sdk.task(ids.failed).sendSignal('go')).rejects.toMatchObject({ code: 'task_finished' });
    expect(JSON.parse((await run('tasks', 'get', ids.failed, '--json')).stdout)).toMatchObject({ archived: true });
  });

  test('get no task token', async () => {
    for (const client of [sdk, connectHttp({ console: `http://127.0.0.1:${web.port}`, apiKey: web.key })])
      await expect(client.task(ids.loud).createToken()).rejects.toMatchObject({ code: 'stream_expired' });
  });

  test('can be named in retryOf only by an API key for their queue', async () => {
    const submitIn = async (queue: string) => {
      const { key } = await web.ask('/tokens', { name: `only-${queue}`, may: ['submit'], queues: [queue] });
      const headers = { authorization: `Bearer ${key}`, 'content-type': 'application/json' };
      const body = JSON.stringify({ handler: 'nobody', queue, retryOf: ids.tagged });
      return await web.send('/api/v1/tasks', { method: 'POST', headers, body });
    };
    expect(await submitIn('other')).toMatchObject({ status: 403, body: expect.not.stringContaining('jobs') });
    const accepted = await submitIn('jobs');
    expect(accepted).toMatchObject({ status: 201 });
    await sdk.task(JSON.parse(accepted.body).taskId).cancel();
  });

  test('cannot be replaced by an API key for another queue', async () => {
    const { key } = await web.ask('/tokens', { name: 'stranger', may: ['submit'], queues: ['other'] });
    const task = { handler: 'nobody', queue: 'other' };
    const send = (method: string, path: string, type: string, body: object) => {
      const headers = { authorization: `Bearer ${key}`, 'content-type': type };
      return web.send(`/api/v1${path}`, { method, headers, body: JSON.stringify(body) });
    };
    expect(await send('PUT', `/tasks/${ids.tagged}`, 'application/json', task)).toMatchObject({ status: 403 });
    const batch = await send('POST', '/tasks', 'application/x-ndjson', { ...task, id: ids.tagged });
    expect(JSON.parse(batch.body)).toMatchObject({ line: 1, problem: { status: 403 } });
    expect(await send('PUT', `/tasks/${ids.live}`, 'application/json', task)).toMatchObject({ status: 409 });
    expect(await sdk.task(ids.tagged).describe()).toMatchObject({ archived: true });
  });

  test('are deleted over HTTP before the console has noticed that they left the tree', async () => {
    const stalled = [
      jest.spyOn(TaskReader.prototype, 'wake').mockReturnValue(),
      jest.spyOn(TaskWatcher.prototype, 'catchUp').mockResolvedValue(true),
    ];
    try {
      const task = await sdk.submit('nobody', null, { tags: { customer: 'new' } });
      await task.cancel();
      await expire([task.taskId]);
      expect(await web.ask('/tasks/change', { do: 'delete', filter: { 'tag.customer': 'new' } })).toMatchObject({
        done: 1,
      });
      await expect(task.describe()).rejects.toMatchObject({ code: 'task_unknown' });
    } finally {
      for (const spy of stalled) spy.mockRestore();
    }
  });

  test('are skipped by a bulk deletion if they have finished since its selection', async () => {
    const { status } = await sdk.task(ids.tagged).describe();
    const finishedUntil = (status?.finishedAt ?? 0) - 1;
    const stillFitting = async () => [ids.tagged];
    const order = {
      do: 'delete',
      by: 'ada',
      taskIds: [ids.tagged],
      finishedUntil,
      stillFitting,
      audit: async () => {},
    } as const;
    const { value } = await changeTasks(getSession(sdk), order, new AbortController()).next();
    expect(value).toMatchObject({ done: 0, skipped: 1 });
    expect(await sdk.task(ids.tagged).describe()).toMatchObject({ archived: true });
  });

  test('are listed once, merged by id with the tasks in the tree', async () => {
    const expected = [ids.live, ids.failed, ids.loud];
    expect(await listAll({ tags: { customer: '42' }, limit: 1 })).toEqual(expected);
    expect(await listAll({ since: new Date(Date.now() + 60_000) })).toEqual([]);
    expect(await listAll({ parent: ids.workflow, limit: 1 })).toHaveLength(2);
    const { stdout } = await run('tasks', 'list', '--tag', 'customer=42', '--since', '30d');
    expect(stdout.match(/^[0-9a-f-]{36}/gm)).toEqual(expected);
    const first = await web.ask<TaskPage>('/tasks?tag.customer=42&limit=2');
    const second = await web.ask<TaskPage>(`/tasks?tag.customer=42&before=${first.next}`);
    expect([...first.tasks, ...second.tasks].map(({ taskId }) => taskId)).toEqual(expected);
  });

  test('are found by their short id, a tag value and the words of their command', async () => {
    const find = async (search: string) =>
      (await web.ask<TaskPage>(`/tasks?${new URLSearchParams({ search })}`)).tasks.map(({ taskId }) => taskId);
    expect([await find(ids.tagged.slice(-8)), await find('JOBS seq')]).toEqual([[ids.tagged], [ids.loud]]);
    expect(await find('42')).toEqual([ids.live, ids.failed, ids.loud]);
    const { stdout } = await run('tasks', 'list', '--search', '42', '--search', 'true');
    expect(stdout.match(/^[0-9a-f-]{36}/gm)).toEqual([ids.live]);
  });

  test('are grouped with their output in a time range, which needs the "payloads" right', async () => {
    const { causes } = await web.ask<Failures>('/failures?archived&finishedSince=1h');
    expect(causes).toMatchObject([{ archived: 1, error: { message: '"sh" exited with code 3: disk full' } }]);
    const cause = causes[0]?.error.cause;
    expect(await web.ask(`/tasks?cause=${cause}`)).toMatchObject({ tasks: [{ taskId: ids.failed }] });
    expect(await web.ask(`/failures?archived&finishedSince=${Date.now()}`)).toMatchObject({ causes: [] });
    const { key } = await web.ask('/tokens', { name: 'reader', may: ['read'] });
    const read = (path: string) => web.send(`/api/v1${path}`, { headers: { authorization: `Bearer ${key}` } });
    expect((await read('/failures?archived')).body).toContain('exited with code 3"');
    expect((await read(`/tasks?cause=${cause}`)).status).toBe(403);
    expect(JSON.parse((await read('/tasks?search=seq')).body)).toMatchObject({ tasks: [] });
  });

  test('keep their full log after the worker is gone', async () => {
    expect((await run('tasks', 'logs', ids.loud)).stdout).toBe(NUMBERS);
    const headers = { authorization: `Bearer ${web.key}` };
    expect((await web.send(`/api/v1/tasks/${ids.loud}/logs?from=2&to=6`, { headers })).body).toBe('2\n3\n');
  });

  test('have everything that the run page and the charts read', async () => {
    const succeeded = [{ state: 'succeeded' }, { state: 'succeeded' }];
    expect(await sdk.workflows.get(ids.workflow)).toMatchObject({ steps: succeeded });
    expect(await web.ask(`/workflows/${ids.workflow}`)).toMatchObject({ task: { archived: true }, steps: succeeded });
    expect(await web.ask(`/tasks/${ids.workflow}/children`)).toMatchObject({ children: succeeded });
    expect(await web.ask(`/tasks/${ids.failed}/steps`)).toMatchObject({ steps: [] });
    expect(await web.ask(`/tasks?id=${ids.failed}`)).toMatchObject({ tasks: [{ state: 'failed', archived: true }] });
    expect(await web.ask(`/tasks/previews?id=${ids.failed}`)).toHaveProperty(['previews', ids.failed]);
    expect(await web.ask('/statistics?range=30d')).toMatchObject({ total: { succeeded: 6, failed: 1 } });
    // The steps of the workflow ran in the default queue.
    expect(await web.ask('/statistics?range=30d&queue=jobs')).toMatchObject({ total: { succeeded: 4, failed: 1 } });
  });

  test('are counted once on request, and reported as left out of a bulk retry', async () => {
    expect(await web.ask('/tasks/counts?tag.customer=42')).toMatchObject({ tasks: 1 });
    expect(await web.ask('/tasks/counts?tag.customer=42&archived')).toMatchObject({
      tasks: 3,
      states: { succeeded: 2, failed: 1 },
      archived: { tasks: 2, complete: true },
    });
    const { stdout } = await run('tasks', 'retry', '--all', '--dry-run', '--json');
    expect(JSON.parse(stdout)).toMatchObject({ tasks: 0, archived: { tasks: 1, complete: true } });
    await expect(sdk.task(ids.workflow).retry()).rejects.toMatchObject({ code: 'task_not_resumable' });
  });

  (browserPath === undefined ? test.skip : test)(
    'are searched and counted in the console, which asks before it repeats their steps',
    async () => {
      const errors: string[] = [];
      const page = await openPage(await startBrowser(), web.link.replace('/#', '/failures#'), {
        onError: (text) => errors.push(text),
      });
      const search = async (text: string) => {
        await page.locator('#find').fill(text);
        await page.keyboard.press('Enter');
      };
      await page.getByText('1 archived').waitFor();
      await search('customer=7');
      await page.getByRole('link', { name: 'Succeeded 1' }).waitFor();
      await search('exit 3');
      await page.getByRole('link', { name: 'Failed 1' }).waitFor();
      await page.getByRole('button', { name: 'Retry all…' }).click();
      await page.getByText('Leaves out 1 archived task').waitFor();
      await page.keyboard.press('Escape');
      await search('two');
      await page.locator(`tr[data-task="${ids.workflow}"]`).getByText('archived').waitFor();
      await search(ids.loud.slice(-8));
      await page.getByText('19999').waitFor();
      await search(ids.workflow);
      await page.getByRole('button', { name: 'Retry from start…' }).waitFor();
      await expectCount(page.getByRole('button', { name: /^Retry/ }), 1);
      await page.getByRole('button', { name: 'Retry from start…' }).click();
      await page.getByRole('dialog').getByRole('button', { name: 'Retry from start' }).click();
      await page.getByText('Rerun of').waitFor();
      await page.close();
      expect(errors).toEqual([]);
    },
  );

  test('keep the task that they are a rerun of out of a bulk retry', async () => {
    const rerun = await sdk.submitCommand(['true'], { retryOf: ids.live });
    await rerun.result();
    await expire([rerun.taskId]);
    const result = await sdk.tasks.retry({ state: 'succeeded', tags: { customer: '42' } });
    expect(result).toMatchObject({ tasks: 0, leftOut: { rerun: 1 } });
  });

  test('are retried as new tasks', async () => {
    const retry = await sdk.task(ids.failed).rerun({ by: 'ada' });
    const spec = { retryOf: ids.failed, by: 'ada', tags: { customer: '42' } };
    expect(await retry.describe()).toMatchObject({ state: 'waiting', spec });
    const { newTaskId } = await web.ask<{ newTaskId: string }>(`/tasks/${ids.failed}/retry`, {});
    expect(await sdk.task(newTaskId).describe()).toMatchObject({ spec: { retryOf: ids.failed } });
  });

  test('are retried once by concurrent requests with one Idempotency-Key', async () => {
    const headers = { authorization: `Bearer ${web.key}`, 'content-type': 'application/json', 'idempotency-key': 'k' };
    const retry = () => web.send(`/api/v1/tasks/${ids.failed}/retry`, { method: 'POST', headers, body: '{}' });
    const countReruns = async () => (await listAll({ retryOf: ids.failed })).length;
    const before = await countReruns();
    expect(await Promise.all([retry(), retry(), retry()])).toMatchObject(Array(3).fill({ status: 200 }));
    expect(await countReruns()).toBe(before + 1);
  });

  test('do not include the earlier run of a task that is waiting again', async () => {
    await sdk.task(ids.live).retry();
    expect(await listAll({ state: 'succeeded', tags: { customer: '42' } })).toEqual([ids.loud]);
  });

  test('are erased by tasks delete, by id and by filter', async () => {
    expect(await run('tasks', 'delete', ids.loud)).toMatchObject({ code: 0 });
    expect(await run('tasks', 'delete', '--tag', 'customer=7', '--yes')).toMatchObject({ code: 0 });
    const isErased = async () => (await getSession(sdk).history.get([ids.loud, ids.tagged])).size === 0;
    await eventually(isErased, { what: 'both are erased' });
    await expect(sdk.task(ids.loud).describe()).rejects.toMatchObject({ code: 'task_unknown' });
  });

  test('are reported as unavailable, not as unknown, while history is down', async () => {
    await history.stop(20_000);
    const unavailable = { code: 'history_unavailable' };
    await expect(sdk.task(ids.failed).describe()).rejects.toMatchObject(unavailable);
    await expect(sdk.task(ids.failed).result()).rejects.toMatchObject(unavailable);
    const partial = {
      tasks: expect.arrayContaining([expect.objectContaining({ taskId: ids.live })]),
      incomplete: unavailable,
    };
    expect(await sdk.list()).toMatchObject(partial);
    expect(await web.ask('/tasks')).toMatchObject(partial);
    await eventuallyPasses(async () =>
      expect(await web.ask('/overview')).toMatchObject({
        problems: expect.arrayContaining([expect.objectContaining(unavailable)]),
      }),
    );
  });

  test('fail every kind of deletion while history is down or disabled', async () => {
    const unavailable = { code: 'history_unavailable' };
    expect(await run('tasks', 'delete', ids.failed)).toMatchObject({ code: 4 });
    expect(await run('tasks', 'delete', '--queue', 'unused', '--yes')).toMatchObject({ code: 4 });
    const request = { do: 'delete', filter: { queue: ['unused'] } };
    expect(await web.ask('/tasks/change', request)).toMatchObject({ ...unavailable, status: 503 });
    expect(await run('history', 'disable')).toMatchObject({ code: 0 });
    expect(await run('tasks', 'delete', ids.failed)).toMatchObject({ code: 4 });
    await expect(sdk.tasks.delete({ queue: 'unused' })).rejects.toMatchObject(unavailable);
  });
});

test('reeve up starts history, and --no-history turns it off again', async () => {
  const box = ['--port', '0', '--data-dir', join(temporaryDirectory(), 'data'), '--masters', '1', '--workers', '0'];
  const queryStatus = async (...words: readonly string[]) => {
    const argv = reeve('up', '--json', '--no-console', ...box, ...words);
    const up = await startProcess(argv, { ready: /"connect".*\n/, readyDeadlineMs: 60_000 });
    const session = await connect({ connect: (JSON.parse(up.stdout) as { connect: string }).connect });
    const status = await getSession(session).history.call('status', {});
    await session.close();
    await up.stop(30_000);
    return status;
  };
  expect(await queryStatus()).toMatchObject({ runs: 0 });
  expect(await queryStatus('--no-history')).toBeUndefined();
});
