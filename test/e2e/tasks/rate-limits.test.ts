import { fileURLToPath } from 'node:url';
import { beforeAll, expect, jest, test } from '@jest/globals';
import type { Overview } from '@reeve/console/answers';
import { startReeve } from '@reeve/library/testing';
import type { Reeve, TaskHandle } from '@reeve/sdk';
import { atTestEnd, eventually, startProcess, TestProcess } from '@reeve/testkit';
import { startConsole, type TestConsole } from '../console-stage.ts';
import { reeve as command } from '../fleet.ts';

jest.setTimeout(90_000);

let reeve: Reeve;
let connect = '';
let web: TestConsole;

beforeAll(async () => {
  const started = await startReeve();
  atTestEnd(started.stop);
  ({ reeve, connect } = started);
  const handlers = fileURLToPath(new URL('../fixtures/deferring.mjs', import.meta.url));
  const options = ['--handlers', handlers, '--concurrency', '10', '--queues', 'default,mail', '--connect', connect];
  [web] = await Promise.all([startConsole(connect), startProcess(command('worker', ...options), {})]);
});

async function run(line: string) {
  const child = new TestProcess(command(...line.split(' '), '--connect', connect), {});
  const { code } = await child.exited;
  return { code, stdout: child.stdout, stderr: child.stderr };
}

function waitsFor(task: TaskHandle, code: string, message: RegExp): Promise<unknown> {
  const isExplained = async () => {
    const { reason } = await task.describe();
    return reason?.code === code && message.test(reason.message);
  };
  return eventually(isExplained, { what: `the task waits with ${code}`, deadlineMs: 30_000 });
}

test.each(['defer', 'isolated'])('RetryAfter in the handler %s uses no retry', async (name) => {
  const task = await reeve.submit(name, { times: 7 }, { retries: 0 });
  expect(await task.finished()).toMatchObject({ result: { attempt: 8, deferrals: 7 }, deferrals: 7 });
});

test('RetryAfter holds its key until an operator releases it', async () => {
  const deferred = await reeve.submit('defer', { times: 1, delay: '3600', key: 'api' }, { keys: ['api:a'] });
  await waitsFor(deferred, 'not_due', /^deferred by its handler/);
  const held = await reeve.submit('defer', {}, { keys: ['api:a'] });
  await (await reeve.submit('defer', {}, { keys: ['api:b'] })).result();
  await waitsFor(held, 'key_held', /^key api:a is held .*: next start in (59 min( \d+ s)?|1 h)$/);
  expect((await run('keys release api:a')).stdout).toBe('api:a  released\n');
  await held.result();
  await deferred.cancel();
});

test('an open circuit breaker is explained everywhere, and can be closed', async () => {
  expect((await run('breakers set key down --failures 2 --backoff 1h')).stdout).toBe('down  circuit breaker set\n');
  const options = { keys: ['down:a'], retries: 0, backoffMs: 1 };
  const tasks = await Promise.all([1, 2].map(() => reeve.submit('down', {}, options)));
  const message = /^circuit breaker of key down:a is open: next probe in (59 min( \d+ s)?|1 h)$/;
  for (const task of tasks) await waitsFor(task, 'breaker_open', message);
  expect((await run('status')).stdout).toMatch(/The circuit breaker of key down:a is open/);
  expect(await web.ask('/breakers')).toMatchObject({ breakers: [{ name: 'down', open: [{ name: 'down:a' }] }] });
  expect(await web.ask('/breakers/key/down/close', {})).toEqual({ kind: 'key', name: 'down', closed: 1 });
  await eventually(async () => (await reeve.breakers.list())[0]?.open.length === 1, { what: 'it opens again' });
  expect(await reeve.breakers.remove({ key: 'down' })).toBe(true);
  for (const task of tasks) expect(await task.finished()).toMatchObject({ outcome: 'failed' });
});

test.each([{ failures: 0 }, { backoff: '2m', backoffMax: '1m' }, { backoff: 0 }, { backof: '1s' }])(
  'breakers.set() refuses %j',
  (options) => expect(reeve.breakers.set({ key: 'a' }, options)).rejects.toMatchObject({ code: 'invalid_argument' }),
);

test('the rate limit of a queue is explained everywhere, and can be removed over HTTP', async () => {
  expect((await run('queues set mail --rate 1/h')).stdout).toBe('mail  updated: 1/h, burst 1\n');
  await (await reeve.submit('defer', {}, { queue: 'mail' })).result();
  const second = await reeve.submit('defer', {}, { queue: 'mail' });
  const message = /^rate limit of queue mail: next start in (5[89] min( \d+ s)?|1 h)$/;
  await waitsFor(second, 'queue_rate_limited', message);
  const reason = { code: 'queue_rate_limited', message: expect.stringMatching(message), tasks: 1 };
  expect((await reeve.status()).reasons).toContainEqual(reason);
  const isShown = async () => (await web.ask<Overview>('/overview')).reasons.some((one) => message.test(one.message));
  await eventually(isShown, { what: 'the overview shows the limit', deadlineMs: 30_000 });
  expect(await web.ask('/rates/queue/mail', undefined, 'DELETE')).toEqual({
    kind: 'queue',
    name: 'mail',
    removed: true,
  });
  await second.result();
});

test('a key pays the cost of its tasks, and its own limit outlives that of its family', async () => {
  await reeve.rates.set({ key: 'llm' }, '5/s');
  const own = { kind: 'key', name: 'llm:a/b', rate: '100/d', limit: 100, periodMs: 86_400_000, burst: 100 };
  const path = `/rates/key/${encodeURIComponent(own.name)}`;
  expect(await web.ask(path, { rate: '100/day', burst: 100 }, 'PUT')).toEqual({ ...own, revision: expect.any(String) });
  expect([await reeve.rates.remove({ key: 'llm' }), await reeve.rates.remove({ key: 'llm' })]).toEqual([true, false]);
  expect(await reeve.rates.list()).toEqual([own]);
  expect(await run('submit defer -p {} --key llm:a/b --cost llm=99 --wait')).toMatchObject({ code: 0 });
  const next = await reeve.submit('defer', {}, { keys: [own.name], cost: { [own.name]: 51 } });
  await waitsFor(next, 'key_rate_limited', /^rate limit of key llm:a\/b: next start in (11 h 5\d min|12 h)$/);
  await next.cancel();
});

test('an invalid rate or cost is refused where it is typed', async () => {
  expect(await run('handlers set defer --rate 10')).toMatchObject({ code: 2, stderr: expect.stringContaining('10/s') });
  await expect(reeve.rates.set({ key: 'a b' }, '1/s')).rejects.toMatchObject({ code: 'invalid_argument' });
  await expect(reeve.submit('defer', {}, { cost: { llm: 5 } })).rejects.toMatchObject({ code: 'invalid_task' });
  expect(await web.ask('/rates/queue/mail', { rate: '0/s' }, 'PUT')).toMatchObject({ status: 400 });
});

test('config set warns about a key that has no effect', async () => {
  const { code, stderr } = await run('config set limits/api/perSecond=5 limits/api/atOnce=3 billing/max=1');
  const warned = stderr.split('\n').flatMap((line) => /\b(?:limits|billing)\/[\w/]+/.exec(line)?.[0] ?? []);
  expect([code, warned]).toEqual([0, ['limits/api/perSecond']]);
});

test('breakers and rate limits refuse a wildcard key, and the CLI reports a handler that no worker has', async () => {
  const refusal = { code: 'invalid_argument', message: expect.stringContaining('not a wildcard') };
  await expect(reeve.breakers.set({ key: 'crm:*' })).rejects.toMatchObject(refusal);
  await expect(reeve.rates.set({ key: 'crm:*' }, '5/s')).rejects.toMatchObject(refusal);
  expect((await run('breakers set handler misspelt')).stderr).toContain('No worker has loaded handler misspelt');
});
