import { beforeAll, describe, expect, test } from '@jest/globals';
import type { TurnAnswer } from '@reeve/console/turns';
import { startReeve } from '@reeve/library/testing';
import { connect, type Reeve } from '@reeve/sdk';
import { atTestEnd, eventually } from '@reeve/testkit';
import { startConsole, type TestConsole } from '../console-stage.ts';

const worker = { protocol: 2, handlers: ['double'], leaseMs: 4_000 };
let reeve: Reeve;
let first: TestConsole;
let second: TestConsole;

beforeAll(async () => {
  const started = await startReeve();
  atTestEnd(started.stop);
  reeve = await connect({ connect: started.connect });
  atTestEnd(() => reeve.close());
  first = await startConsole(started.connect);
  second = await startConsole(started.connect);
}, 90_000);

type Registered = Pick<TurnAnswer, 'lease'> & { readonly workerId: string };
type Held = TurnAnswer['tasks'][number];

describe('an HTTP worker', () => {
  test.each([undefined, 1, 3])('is refused with the protocol number %s', async (protocol) => {
    const refusal = await first.ask('/workers', { protocol, handlers: ['a'] });
    expect(refusal).toMatchObject({ status: 400 });
    expect(JSON.stringify(refusal)).toContain('this process uses protocol 2');
  });

  test('takes many tasks at once, and switches consoles while they run', async () => {
    const requests = Array.from({ length: 400 }, (_, n) => ({ handler: 'double', payload: n, queue: 'many' }));
    const { workerId, lease } = await first.ask<Registered>('/workers', { ...worker, slots: 60, queues: ['many'] });
    const tasks = await reeve.submitAll(requests);
    const started = new Set<string>();
    let held: readonly Held[] = [];
    let last = lease;
    for (let turns = 0; started.size < requests.length || held.length > 0; turns += 1) {
      // Some tasks finish and the others keep running.
      const ended = held.slice(0, 40);
      const running = held.slice(40).map(({ taskId, fence }) => ({ taskId, fence }));
      const finished = ended.map(({ taskId, fence, payload }) => ({ taskId, fence, result: 2 * Number(payload) }));
      const say = { lease: last, free: 60 - running.length, waitMs: 2_000, running, finished };
      const at = turns % 5 === 4 ? second : first;
      const answer = await at.ask<TurnAnswer & { readonly status?: number }>(`/workers/${workerId}/turn`, say);
      // The other console has just taken over the session.
      if (answer.status === 503) continue;
      expect(answer.finished.filter(({ is }) => is !== 'written')).toEqual([]);
      expect(answer.stop).toEqual([]);
      for (const { taskId } of answer.tasks) {
        expect(started.has(taskId)).toBe(false);
        started.add(taskId);
      }
      held = [...held.slice(40), ...answer.tasks];
      last = answer.lease;
    }
    const results = await Promise.all(tasks.map((task) => task.result()));
    expect(results).toEqual(requests.map(({ payload }) => 2 * payload));
    expect(await first.ask(`/workers/${workerId}`, { lease: last }, 'DELETE')).toEqual({ workerId });
    expect(await first.ask(`/workers/${workerId}/turn`, { lease: last, free: 1 })).toMatchObject({
      status: 410,
      code: 'worker_gone',
    });
  });

  test.each(['its own', 'another'])('that unregisters at %s console is not reported as lost', async (where) => {
    const queue = `leaving-${where.length}-${where[0]}`;
    const { workerId, lease } = await first.ask<Registered>('/workers', { ...worker, slots: 2, queues: [queue] });
    const tasks = [
      await reeve.submit('double', 1, { queue }),
      await reeve.submit('double', 2, { queue, repeat: 'once' }),
    ];
    let last = { lease, running: [] as readonly Pick<Held, 'taskId' | 'fence'>[] };
    while (last.running.length < tasks.length) {
      const answer = await first.ask<TurnAnswer>(`/workers/${workerId}/turn`, { ...last, free: 2, waitMs: 1_000 });
      const started = answer.tasks.map(({ taskId, fence }) => ({ taskId, fence }));
      last = { lease: answer.lease, running: [...last.running, ...started] };
    }
    const leave = () =>
      (where === 'another' ? second : first).ask(`/workers/${workerId}`, { lease: last.lease }, 'DELETE');
    expect([await leave(), await leave()]).toEqual([{ workerId }, { workerId }]);
    for (const task of tasks) {
      const attempt = await eventually(async () => (await task.describe()).attempts[0], { what: 'the attempt ends' });
      expect(attempt.code).toBe('worker_stopped');
    }
  });

  test('gets the context of a task, with the defaults of its handler, from any console', async () => {
    const register = (defaults: object) => first.ask<Registered>('/workers', { ...worker, queues: ['own'], defaults });
    expect(await register({ other: {} })).toMatchObject({ status: 400, code: 'invalid_argument' });
    expect(await register({ double: { timeout: 'soon' } })).toMatchObject({ status: 400, code: 'invalid_argument' });
    const { workerId, lease } = await register({ double: { retries: 3, timeout: '5m' } });
    const task = await reeve.submit('double', 1, { queue: 'own', tags: { customer: 'ada' }, timeout: '1m' });
    const take = async () =>
      (await second.ask<TurnAnswer>(`/workers/${workerId}/turn`, { lease, free: 1, waitMs: 1_000 })).tasks[0];
    expect(await eventually(take, { what: 'the task is delivered' })).toMatchObject({
      taskId: task.taskId,
      retriesLeft: 3,
      timeoutMs: 60_000,
      tags: { customer: 'ada' },
      submittedAt: expect.any(Number),
    });
  });

  test('may use any host name and send large reports', async () => {
    const asked = { ...worker, leaseMs: 40_000, host: "Ada's Mac / 2", queues: ['wordy'] };
    const { workerId, lease } = await first.ask<Registered>('/workers', asked);
    expect(workerId).toMatch(/^Ada-s-Mac-2-[0-9a-f]{10}$/);
    const turn = (say: object) =>
      first.ask<TurnAnswer>(`/workers/${workerId}/turn`, { free: 0, waitMs: 10_000, ...say });
    const task = await reeve.submit('double', 1, { queue: 'wordy', retries: 1, backoffMs: 60_000 });
    const given = await turn({ lease, free: 1 });
    const { taskId } = task;
    const fence = given.tasks[0]?.fence;
    const running = [{ taskId, fence, progress: 40, note: 'page 40\n'.repeat(10_000) }];
    const heard = await turn({ lease: given.lease, running, waitMs: 0 });
    await eventually(async () => (await task.describe()).progress?.fraction === 1, { what: 'its progress is shown' });
    const finished = [{ taskId, fence, error: { message: 'no '.repeat(1_000_000) } }];
    expect(await turn({ lease: heard.lease, finished })).toMatchObject({ finished: [{ taskId, is: 'written' }] });
    expect((await task.describe()).attempts).toMatchObject([{ code: 'handler_failed' }]);
    const { body } = await first.send('/metrics', { headers: { authorization: `Bearer ${first.key}` } });
    const labels =
      'reeve_namespace="default",namespace="default",queue="wordy",handler="double",error="handler_failed"';
    expect(body).toContain(`reeve_attempts_total{${labels}} 1\n`);
  });

  test('fails only the tasks whose values cannot be read', async () => {
    const asked = { ...worker, leaseMs: 40_000, queues: ['deep'] };
    const { workerId, lease } = await first.ask<Registered>('/workers', asked);
    const turn = (say: object) => first.ask<TurnAnswer>(`/workers/${workerId}/turn`, say);
    const value = JSON.parse(`${'['.repeat(1_001)}${']'.repeat(1_001)}`) as unknown;
    const reports = [
      { result: value },
      { save: value, error: { message: 'later' } },
      { writes: [{ serial: 0, stream: 'out', value }] },
      // The checkpoint of a success is never read, so it cannot cost the result.
      { result: 1, save: value },
    ];
    const tasks = await reeve.submitAll(reports.map((_, payload) => ({ handler: 'double', payload, queue: 'deep' })));
    let last = lease;
    const held: Held[] = [];
    while (held.length < tasks.length) {
      const running = held.map(({ taskId, fence }) => ({ taskId, fence }));
      const answer = await turn({ lease: last, running, free: 4 - held.length, waitMs: 1_000 });
      held.push(...answer.tasks);
      last = answer.lease;
    }
    const finished = held.map(({ taskId, fence, payload }) => ({ taskId, fence, ...reports[Number(payload)] }));
    expect((await turn({ lease: last, free: 0, finished })).finished).toHaveLength(4);
    const message = expect.stringContaining('nested more than 1000 levels');
    expect(await Promise.all(tasks.map((task) => task.finished()))).toMatchObject([
      { error: { code: 'result_invalid', message } },
      { error: { errorCode: 'state_invalid', message } },
      { error: { code: 'stream_invalid', message } },
      { result: 1 },
    ]);
  });

  test('receives the abort request again if the response was lost', async () => {
    const asked = { ...worker, leaseMs: 40_000, queues: ['unheard'] };
    const { workerId, lease } = await first.ask<Registered>('/workers', asked);
    const turn = (say: object) => first.ask<TurnAnswer>(`/workers/${workerId}/turn`, { waitMs: 10_000, ...say });
    const task = await reeve.submit('double', 1, { queue: 'unheard' });
    const given = await turn({ lease, free: 1 });
    const running = given.tasks.map(({ taskId, fence }) => ({ taskId, fence }));
    await task.cancel();
    const stop = [{ taskId: task.taskId, why: 'cancelled' }];
    for (let times = 0; times < 2; times += 1)
      expect(await turn({ lease: given.lease, free: 0, running })).toMatchObject({ stop });
  });

  test("receives the list of unknown attempts, and cannot report on another worker's", async () => {
    const [one, other] = await Promise.all([1, 2].map(() => first.ask<Registered>('/workers', worker)));
    const turn = (id = '', lease = '', more = {}) =>
      first.ask<Record<string, unknown>>(`/workers/${id}/turn`, { lease, free: 0, ...more });
    expect(await turn(one?.workerId, other?.lease)).toMatchObject({ status: 410, code: 'worker_gone' });
    expect(await turn(one?.workerId, 'none')).toMatchObject({ status: 410, code: 'worker_gone' });
    const strange = { taskId: '01989d2e-6f00-7abc-8def-0123456789ab', fence: 7 };
    expect(await turn(one?.workerId, one?.lease, { running: [strange] })).toMatchObject({
      stop: [{ taskId: strange.taskId, why: 'taken' }],
    });
    expect(await turn(one?.workerId, one?.lease, { finished: [{ ...strange, result: 1 }] })).toMatchObject({
      finished: [{ taskId: strange.taskId, is: 'taken' }],
    });
    expect(await turn(one?.workerId, one?.lease, { waitMS: 5 })).toMatchObject({
      advice: expect.stringContaining('"waitMs"'),
    });
    expect(await first.ask('/workers', { protocol: 2, handlers: ['a'], queues: ['a/b'] })).toMatchObject({
      code: 'invalid_argument',
      detail: expect.stringMatching(/queues/),
    });
  });
});
