import { beforeAll, describe, expect, test } from '@jest/globals';
import { buildSchedule } from '@reeve/operations/schedules/schedule-request';
import { connect as connectByHttp } from '@reeve/sdk-core/http';
import { outboxRow } from '@reeve/sdk-core/outbox';
import * as z from 'zod';
import { handler, newTaskId, type Reeve, type SubmitMiddleware, type TaskHandle } from '../../src/index.ts';
import { Stage } from '../stage.ts';

let stage: Stage;
let reeve: Reeve;
beforeAll(async () => {
  stage = await Stage.open();
  reeve = await stage.reeve();
});

const NAMES = ['ada', 'bob', 'cy'];
const mail = handler({ name: 'mail', payload: z.looseObject({ to: z.array(z.string()) }), run: () => null });

/** Yields one request, which it changes in between. */
function* reuse(padding = '') {
  const request = { handler: 'mail', payload: { to: [''], padding }, tags: { to: '' }, keys: [''] };
  for (const name of NAMES) {
    request.payload.to[0] = name;
    request.tags.to = name;
    request.keys[0] = `user:${name}`;
    yield request;
  }
  request.payload.to[0] = 'nobody';
}

const toExpected = (name: string) => ({ payload: { to: [name] }, tags: { to: name }, keys: [`user:${name}`] });
const readSpec = async (task: TaskHandle) => (await task.describe()).spec;

describe.each<[string, readonly SubmitMiddleware[], string]>([
  ['a small payload', [], ''],
  ['a large payload', [], 'x'.repeat(2_000)],
  ['a middleware that waits', [(_, next) => new Promise(setImmediate).then(next)], ''],
])('with %s', (_, middleware, padding) => {
  type Requests = ReturnType<typeof reuse>;
  test.each<[string, (client: Reeve, requests: Requests) => Promise<readonly (TaskHandle | readonly TaskHandle[])[]>]>([
    [
      'submit() by name',
      (client, all) => Promise.all(all.map(({ handler, payload, ...rest }) => client.submit(handler, payload, rest))),
    ],
    [
      'submit() by handler',
      (client, all) => Promise.all(all.map(({ handler: _, payload, ...rest }) => client.submit(mail, payload, rest))),
    ],
    ['submitAll() of an array', (client, all) => Promise.all(all.map((one) => client.submitAll([one])))],
    ['submitAll() of a generator', (client, all) => client.submitAll(all)],
    ['submitMany()', (client, all) => Array.fromAsync(client.submitMany(all))],
  ])('%s takes its arguments when it is called', async (_, submit) => {
    const tasks = (await submit(await stage.reeve({ middleware }), reuse(padding))).flat();
    const specs = await Promise.all(tasks.map(readSpec));
    expect(specs.map(({ work, tags, keys }) => ({ ...work, tags, keys }))).toMatchObject(NAMES.map(toExpected));
  });
});

test('submitAll() takes the whole of a long array when it is called', async () => {
  const last = { handler: 'mail', payload: { to: 'ada' } };
  const submitting = reeve.submitAll([...Array.from({ length: 2_000 }, () => ({ handler: 'mail' })), last]);
  last.payload.to = 'bob';
  expect((await readSpec((await submitting).at(-1) as TaskHandle)).work).toMatchObject({ payload: { to: 'ada' } });
});

test('submitCommand() takes its arguments when it is called', async () => {
  const argv = ['echo', 'ada'];
  const submitting = reeve.submitCommand(argv, { keys: ['serial:a'] });
  argv[1] = 'bob';
  expect((await readSpec(await submitting)).work).toMatchObject({ argv: ['echo', 'ada'] });
});

test('workflows.submit() takes its definition, input and options when it is called', async () => {
  const submitting = reuse().map(({ payload, tags }) =>
    reeve.workflows.submit('w', { steps: { a: { task: { handler: mail, payload } } } }, payload, { tags }),
  );
  expect(await Promise.all((await Promise.all(submitting)).map(readSpec))).toMatchObject(
    NAMES.map((name) => {
      const { payload, tags } = toExpected(name);
      return { tags, work: { payload: { input: payload, workflow: { steps: { a: { task: { payload } } } } } } };
    }),
  );
});

test('buildSchedule() takes its request when it is called', async () => {
  const putting = reuse().map((task) => buildSchedule('s', { every: '1h', task }));
  const works = (await Promise.all(putting)).map(({ task }) => task.work);
  expect(works).toMatchObject(NAMES.map((name) => ({ payload: { to: [name] } })));
});

test('outboxRow() takes its arguments when it is called', async () => {
  const rows = await Promise.all(reuse().map(({ handler: _, payload, ...rest }) => outboxRow(mail, payload, rest)));
  expect(rows.map(({ request }) => JSON.parse(request))).toMatchObject(NAMES.map(toExpected));
});

test('submit() and submitAll() of reeve/http take their arguments when they are called', async () => {
  const sent: unknown[] = [];
  const fetch = async (_: unknown, { body }: RequestInit = {}) => {
    const fields = JSON.parse(`${body}`);
    sent.push(...(fields.tasks ?? [fields]));
    return Response.json({ taskId: newTaskId(), tasks: [] });
  };
  const client = connectByHttp({ console: 'http://console.invalid', apiKey: 'k', fetch });
  await Promise.all(reuse().map(({ handler: _, payload, ...rest }) => client.submit(mail, payload, rest)));
  await client.submitAll(reuse());
  expect(sent).toMatchObject([...NAMES, ...NAMES].map(toExpected));
});

test.each<[string, (options: never) => unknown, string, string]>([
  ['submitAll()', (options) => reeve.submitAll([], options), 'batchmax', 'batchMax'],
  ['submitMany()', (options) => reeve.submitMany([], options), 'timeout', 'timeoutMs'],
  ['task.result()', (options) => reeve.task(newTaskId()).result(options), 'timeout', 'timeoutMs'],
  ['task.cancel()', (options) => reeve.task(newTaskId()).cancel(options), 'casade', 'cascade'],
  ['task.retry()', (options) => reeve.task(newTaskId()).retry(options), 'frsh', 'fresh'],
  ['task.sendSignal()', (options) => reeve.task(newTaskId()).sendSignal('a', 1, options), 'ID', 'id'],
  ['task.events()', (options) => reeve.task(newTaskId()).events(options), 'stream', 'streams'],
  ['workflows.retry()', (options) => reeve.workflows.retry(newTaskId(), options), 'form', 'from'],
  ['schedules.apply()', (options) => reeve.schedules.apply({}, options), 'mod', 'mode'],
  ['schedules.delete()', (options) => reeve.schedules.delete('a', options), 'task', 'tasks'],
  ['watch()', (options) => reeve.watch(options), 'taskId', 'taskIds'],
  ['connect()', (options) => stage.reeve(options), 'prefix', 'namespace'],
  ['the tls of connect()', (tls) => stage.reeve({ tls }), 'serverName', 'servername'],
  ['connect() of reeve/http', connectByHttp, 'apikey', 'apiKey'],
])('%s refuses an unknown option, and suggests the nearest', async (_, call, name, meant) => {
  const refusal = { code: 'invalid_argument', message: expect.stringContaining(`Did you mean "${meant}"?`) };
  await expect((async () => call({ [name]: 1 } as never))()).rejects.toMatchObject(refusal);
});
