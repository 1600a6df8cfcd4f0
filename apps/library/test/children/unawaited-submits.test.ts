import { setImmediate } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { handler, type RunContext, type Schema } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { z } from 'zod';
import { runHandler, startReeve } from '../../src/testing.ts';

/** Like a slow upload, its validation outlasts the parent's handler. */
function defineSlowChild(wait: () => Promise<unknown>) {
  const validate = (value: unknown) => wait().then(() => ({ value }));
  const payload: Schema = { '~standard': { version: 1, vendor: 'test', validate } };
  return handler({ name: 'slow', payload, run: () => {} });
}

test.each([
  ['returns', 'succeeded', () => {}],
  ['throws', 'failed', () => Promise.reject(new Error('down'))],
])('a parent that %s without awaiting a submit finishes after it', async (_, outcome, end) => {
  const slow = defineSlowChild(() => setImmediate());
  const parent = (_: unknown, { submit }: RunContext) => {
    void submit(slow, null);
    return end();
  };
  const run = await runHandler(handler({ run: parent }), null, { children: { slow: () => {} } });
  expect(run).toMatchObject({ outcome, children: [{ handler: 'slow' }] });
});

test('a submit that fails after its handler has returned is logged, and does not fail the parent', async () => {
  const child = handler({ name: 'count', payload: z.number(), run: () => {} });
  const parent = (_: unknown, { submit }: RunContext) => void submit(child, 'text' as never);
  const run = await runHandler(handler({ run: parent }), null);
  expect(run).toMatchObject({ outcome: 'succeeded', log: expect.stringContaining('Invalid payload') });
});

test('a payload that is refused at once, in a callback that nothing awaits, is logged', async () => {
  const parent = async (_: unknown, { submit }: RunContext) => {
    void (async () => await submit('child', { link: new URL('https://example.com') }))();
    await Promise.resolve();
  };
  const run = await runHandler(parent, null);
  expect(run).toMatchObject({ outcome: 'succeeded', log: expect.stringContaining('payload.link is an instance') });
});

test('a cascade reaches a parent whose handler has returned during a submit, and its children', async () => {
  const returned = Promise.withResolvers<string>();
  const parent = async (_: unknown, { submit, signal }: RunContext) => {
    const { taskId } = await submit('unserved');
    const slow = defineSlowChild(() => new Promise((resolve) => signal.addEventListener('abort', resolve)));
    void submit(slow, null);
    returned.resolve(taskId);
  };
  const started = await startReeve({ handlers: { parent }, onError: () => {} });
  atTestEnd(() => started.stop());
  const { reeve } = started;
  const task = await reeve.submit('parent');
  const child = reeve.task(await returned.promise);
  await task.cancel({ cascade: true });
  expect(await task.finished()).toMatchObject({ outcome: 'cancelled' });
  expect(await child.finished()).toMatchObject({ outcome: 'cancelled' });
  expect(await reeve.tasks.count({ parent: task.taskId })).toBe(1);
});
