import { describe, expect, test } from '@jest/globals';
import { buildSchedule } from '@reeve/operations/schedules/schedule-request';
import { checkHandler, mergeDefaults, toAttemptOptions } from '@reeve/sdk-core/options/handler-defaults';
import { toRerunOptions } from '@reeve/sdk-core/options/task-options';
import { checkedName } from '@reeve/sdk-core/submit/handler-name';
import { isSame } from '@reeve/sdk-core/submit/same-task';
import { buildSpec } from '@reeve/sdk-core/submit/task-request';
import { checkedWorkflow } from '@reeve/sdk-core/workflows/workflow-request';
import { applyHandlerDefaults, decodeSpec, encodeSpec } from '@reeve/tasks';
import * as z from 'zod';
import { type HandlerDefaults, handler, newTaskId, type SubmitOptions } from '../../src/index.ts';

const defaults = { queue: 'mail', retries: 5, backoff: '2s', timeout: '30s' };
const run = () => null;
const send = handler({ name: 'send', payload: z.object({ to: z.email(), n: z.number().optional() }), defaults, run });
const store = (options: SubmitOptions) => decodeSpec(encodeSpec(buildSpec({ handler: 'send', ...options }, 0)));

describe('handler defaults', () => {
  test.each<[SubmitOptions, number[]]>([
    [{}, [6, 2_000, 60_000, 30_000]],
    [{ retries: 0 }, [1, 2_000, 60_000, 30_000]],
    [{ retries: 2 }, [3, 2_000, 60_000, 30_000]],
    [{ backoff: '1s' }, [6, 1_000, 60_000, 30_000]],
    [{ backoffMs: 120_000 }, [6, 120_000, 120_000, 30_000]],
    [{ backoff: '2m', backoffMax: '1m' }, [6, 120_000, 60_000, 30_000]],
    [{ timeout: 0 }, [6, 2_000, 60_000, 0]],
    [{ timeoutMs: 7 }, [6, 2_000, 60_000, 7]],
  ])('combine with %j alike by name, by object and in a rerun', (options, expected) => {
    const byName = store(options);
    const rerun = store(toRerunOptions({ taskId: newTaskId(), spec: byName }));
    for (const spec of [byName, rerun, store(mergeDefaults({ defaults }, options))]) {
      const { retry, timeoutMs } = applyHandlerDefaults(spec, toAttemptOptions(defaults));
      expect([retry.attemptsMax, retry.backoffMs, retry.backoffMaxMs, timeoutMs]).toEqual(expected);
    }
  });

  test.each([[[]], [['customer:1']], [['serial:b']]])('add their keys to the keys %j of a submit', (keys: string[]) => {
    const spec = store(mergeDefaults({ defaults: { keys: ['serial:a'] } }, { keys }));
    expect(spec).toMatchObject({ keys: ['serial:a', ...keys], keepOrder: true });
  });

  test('give an at-most-once task no retries', () => {
    for (const spec of [store({ once: true }), store(mergeDefaults({ defaults }, { once: true }))]) {
      const applied = applyHandlerDefaults(spec, toAttemptOptions(defaults));
      expect(applied).toMatchObject({ repeat: 'once', retry: { attemptsMax: 1 }, timeoutMs: 30_000 });
    }
  });

  test('do not make a resubmit differ from a task that an earlier release stored', () => {
    expect(isSame(store({}), store({ retries: 0, backoff: '5s' }))).toBe(true);
  });

  test.each([5, { retries: -1 }, { backoff: 'soon' }, { once: true, retries: 1 }, { runAt: 1 }])(
    'checkHandler() rejects %j',
    (wrong) => {
      const declare = () => checkHandler(handler({ defaults: wrong as HandlerDefaults, run }), 'h');
      expect(declare).toThrow(expect.objectContaining({ code: 'invalid_argument' }));
    },
  );

  test('checkHandler() refuses a task option outside of defaults, and an unknown one inside', () => {
    const parts = { run, retries: 3 };
    expect(() => checkHandler(handler(parts), 'h')).toThrow('under "defaults"');
    expect(() => checkHandler(handler({ run, defaults: { retrys: 3 } as object }), 'h')).toThrow('"retries"');
  });
});

test('checkedName() validates the payload as it will arrive', async () => {
  const withDate = (at: z.ZodType) => handler({ name: 'h', payload: z.object({ at }), run });
  await expect(checkedName(withDate(z.iso.datetime()), { at: new Date() })).rejects.toMatchObject({
    code: 'invalid_task',
  });
  await expect(checkedName(withDate(z.coerce.date()), { at: new Date() })).resolves.toBe('h');
  await expect(checkedName(withDate(z.date()), { at: new Date() })).resolves.toBe('h');
});

describe('buildSchedule()', () => {
  const task = { handler: 'h' };

  test('reads durations', async () => {
    const schedule = await buildSchedule('s', { every: '10m', phase: '1m', spread: 5, late: '2h', task });
    expect(schedule).toMatchObject({ everyMs: 600_000, phaseMs: 60_000, spreadMs: 5, lateMs: 7_200_000 });
    await expect(buildSchedule('s', { every: 'often', task })).rejects.toMatchObject({ code: 'invalid_schedule' });
  });

  test('takes the defaults and the schema of a handler object', async () => {
    const build = (to: string) =>
      buildSchedule('s', { every: '1m', task: { handler: send, payload: { to }, retries: 1 } });
    expect((await build('a@example.com')).task).toMatchObject({
      work: { handler: 'send' },
      queue: 'mail',
      retry: { attemptsMax: 2, backoffMs: 2_000 },
    });
    await expect(build('nobody')).rejects.toMatchObject({ code: 'invalid_task' });
  });

  test.each([
    [{ tz: 'UTC' }, '"timeZone"'],
    [{ task: { ...task, delay: '1s' } }, '"delay"'],
    [{ everyMs: 5_000 }, '"everyMs"'],
  ])('refuses %j', async (fields, words) => {
    const refusal = { code: 'invalid_schedule', message: expect.stringContaining(words) };
    await expect(buildSchedule('s', { every: '1m', task, ...fields })).rejects.toMatchObject(refusal);
  });
});

describe('checkedWorkflow()', () => {
  const check = (task: object, step: object = {}) => checkedWorkflow('w', { steps: { a: { task, ...step } } });

  test('replaces a handler object with its name and defaults', async () => {
    const payload = { to: { $from: 'input' } };
    const { steps } = await check({ handler: send, payload, timeout: '1s' });
    expect(steps.a?.task).toEqual({
      handler: 'send',
      payload,
      queue: 'mail',
      retries: 5,
      backoffMs: 2_000,
      timeoutMs: 1_000,
    });
    await expect(check({ handler: send }, { each: [{ to: 'a@example.com' }] })).resolves.toBeDefined();
  });

  test.each([
    { payload: { to: 'nobody' } },
    { payload: { to: { $from: 'input' }, n: 'one' } },
    { payload: { to: 'a@example.com' }, attempts: 3 },
    {},
  ])('rejects a handler object with %j', async (task) => {
    await expect(check({ handler: send, ...task })).rejects.toMatchObject({ code: 'invalid_task' });
  });
});
