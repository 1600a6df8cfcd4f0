import { beforeAll, describe, expect, test } from '@jest/globals';
import * as z from 'zod';
import { handler, type SubmitMiddleware, type TaskHandle } from '../../src/index.ts';
import { Stage } from '../stage.ts';

let stage: Stage;
beforeAll(async () => {
  stage = await Stage.open();
});

const payload = z.object({ to: z.string(), kind: z.enum(['text', 'html']).optional() });
const send = handler({ name: 'send', payload, defaults: { queue: 'mail', timeout: '1s' }, run: () => null });
const readSpec = async (task: TaskHandle) => (await task.describe()).spec;

describe('submit middleware', () => {
  test('wraps every kind of submit in order, and can change the task', async () => {
    const seen: unknown[] = [];
    const outer: SubmitMiddleware = async (task, next) => {
      task.tags = { ...task.tags, tenant: 'a' };
      await next();
    };
    const inner: SubmitMiddleware = (task, next) => {
      seen.push([task.handler, task.queue, task.tags?.tenant]);
      return next();
    };
    const reeve = await stage.reeve({ middleware: [outer, inner] });
    const tasks = [
      await reeve.submit(send, { to: 'x' }),
      await reeve.submitCommand(['true']),
      await reeve.workflows.submit('w', { steps: { a: { task: { handler: 'h' } } } }),
      ...(await reeve.submitAll([{ handler: 'one' }, { handler: 'two' }, { handler: 'three' }], { batchMax: 2 })),
    ];
    const others = [undefined, 'workflow:w', 'one', 'two', 'three'].map((name) => [name, 'default', 'a']);
    expect(seen).toEqual([['send', 'mail', 'a'], ...others]);
    for (const task of tasks) expect((await readSpec(task)).tags).toEqual({ tenant: 'a' });
  });

  test('stops a stream at the task that it rejects, after the earlier ones', async () => {
    const failure = new RangeError('over quota');
    const reeve = await stage.reeve({
      middleware: [(task, next) => (task.payload === 2 ? Promise.reject(failure) : next())],
    });
    const handles: TaskHandle[] = [];
    const submit = async () => {
      for await (const some of reeve.submitMany(
        [0, 1, 2, 3].map((n) => ({ handler: 'h', payload: n, queue: 'stream' })),
      ))
        handles.push(...some);
    };
    await expect(submit()).rejects.toBe(failure);
    expect((await Promise.all(handles.map(readSpec))).map(({ work }) => work)).toMatchObject([
      { payload: 0 },
      { payload: 1 },
    ]);
    expect((await reeve.list({ queue: 'stream' })).tasks).toHaveLength(2);
  });

  test('cannot drop a task or hide a failure', async () => {
    const dropping = await stage.reeve({ middleware: [() => undefined] });
    await expect(dropping.submit('h')).rejects.toMatchObject({ code: 'invalid_argument' });
    const hiding = await stage.reeve({ middleware: [(_, next) => next().catch(() => undefined)] });
    await expect(hiding.submit('h', null, { priority: 0.5 })).rejects.toMatchObject({ code: 'invalid_task' });
  });
});

describe('handler objects', () => {
  const invalid = { code: 'invalid_task' };

  test('type and validate the payload of a schedule', async () => {
    const { schedules } = await stage.reeve();
    // Only a master creates the znodes of schedules, so a valid schedule gets as far as the write.
    const valid = schedules.put('typed', { every: '1h', task: { handler: send, payload: { to: 'x', kind: 'html' } } });
    await expect(valid).rejects.toMatchObject({ code: 'not_initialised' });
    // @ts-expect-error `to` must be a string
    const wrong = schedules.put('typed', { every: '1h', task: { handler: send, payload: { to: 1 } } });
    await expect(wrong).rejects.toMatchObject(invalid);
  });

  test('type and validate the steps and the input of a workflow', async () => {
    const { workflows } = await stage.reeve();
    const input = z.object({ to: z.string(), copies: z.number().optional() });
    const flow = { input, steps: { a: { task: { handler: send, payload: { to: { $from: 'input.to' } } } } } };
    const { work } = await readSpec(await workflows.submit('w', flow, { to: 'x' }));
    expect(work).toMatchObject({ payload: { input: { to: 'x' } } });
    await workflows.submit('w', { steps: { a: { task: { handler: send, payload: { to: 'x', kind: 'html' } } } } });
    // @ts-expect-error `to` must be a string
    await expect(workflows.submit('w', flow, { to: 1 })).rejects.toMatchObject(invalid);
    const steps = { a: { task: { handler: send, payload: { to: 1 } } } };
    // @ts-expect-error `to` must be a string
    const wrong = workflows.submit('w', { steps });
    await expect(wrong).rejects.toMatchObject(invalid);
  });
});
