import { describe, expect, test } from '@jest/globals';
import { durableHandler } from '@reeve/sdk';
import { shareServer } from './shared-server.ts';

const startWorker = shareServer();

const ITEMS = ['a', 'b', 'c', 'd'];

/** Runs a batch in which `a` and `c` fail. The step that logs a failure looks like a fallback. */
async function runBatch(kind: string, { throwsCount = true, hasUndo = false } = {}) {
  const sent: string[] = [];
  const down = new Set(['a', 'c']);
  const send = (item: string) => {
    if (down.has(item)) throw new Error(`${item} is down`);
    sent.push(item);
  };
  const batch = durableHandler({
    async run(_: null, { step, submit }): Promise<number> {
      let failed = 0;
      for (const item of ITEMS) {
        try {
          if (kind === 'steps') await step(item, () => send(item));
          else await (await submit('send', item, { childKey: item, queue: 'items' })).result();
        } catch {
          failed += 1;
          await step(`log ${item}`, () => null);
        }
      }
      await step('report', () => send('report'), hasUndo ? { undo: () => {} } : {});
      if (failed > 0 && throwsCount) throw new Error(`${failed} items have failed`);
      return failed;
    },
  });
  const reeve = await startWorker({ handlers: { batch, send }, queues: ['default', 'items'] });
  const task = await reeve.submit('batch', null);
  await task.finished();
  expect(sent.splice(0)).toEqual(['b', 'd', 'report']);
  return { reeve, task, sent, down };
}

describe.each(['steps', 'children'])('retry({ repeatCaught }) of a batch of %s', (kind) => {
  test.each([true, false])('repeats only the failed items (the handler throws: %s)', async (throwsCount) => {
    const { task, sent, down } = await runBatch(kind, { throwsCount });
    down.clear();
    const { warning = '' } = await task.retry({ repeatCaught: true });
    expect(warning).toContain(kind === 'steps' ? 'of step "a", step "c"' : 'of several children');
    expect(warning).toContain('such as step "log a", step "report", step "log c"');
    expect(await task.result()).toBe(0);
    expect(sent.sort()).toEqual(['a', 'c']);
  });

  test('does not apply to the next retry, whose warning names the option', async () => {
    const { task, sent, down } = await runBatch(kind);
    down.delete('a');
    await task.retry({ repeatCaught: true });
    await expect(task.result()).rejects.toThrow('1 items');
    down.clear();
    expect((await task.retry()).warning).toContain('--repeat-caught');
    await expect(task.result()).rejects.toThrow('1 items');
    await task.retry({ repeatCaught: true });
    expect(await task.result()).toBe(0);
    expect(sent).toEqual(['a', 'c']);
  });

  test('applies to the next retry if its own run never starts', async () => {
    const { reeve, task, sent, down } = await runBatch(kind);
    down.clear();
    await reeve.queues.pause('default');
    await task.retry({ repeatCaught: true });
    await task.cancel({ force: true });
    await task.finished();
    await reeve.queues.resume('default');
    expect((await task.retry()).warning).toContain('repeats the failure');
    expect(await task.result()).toBe(0);
    expect(new Set(sent)).toEqual(new Set(['a', 'c']));
  });
});

test('a plain retry does not advise repeatCaught where that is refused', async () => {
  const { task } = await runBatch('steps', { throwsCount: false, hasUndo: true });
  await task.retry();
  await task.finished();
  const { warning } = await task.retry();
  expect(warning).toContain('keeps the failure');
  expect(warning).not.toContain('--repeat-caught');
});

test('retry({ repeatCaught }) is refused with another start, in bulk, for other kinds of tasks, and where it could undo a success', async () => {
  const { reeve, task } = await runBatch('steps', { throwsCount: false, hasUndo: true });
  const plain = await reeve.submit('send', 'b');
  await plain.finished();
  const flow = await reeve.workflows.submit('flow', { steps: { one: { task: { handler: 'send', payload: 'a' } } } });
  await flow.finished();
  const options = { repeatCaught: true, by: 'ada' };
  for (const [reason, retry] of [
    ['cannot be combined', () => task.retry({ ...options, fresh: true })],
    ['cannot be combined', () => task.retry({ ...options, from: 'b' })],
    ['repeatCaught', () => reeve.tasks.retry({ handler: ['batch'] }, options)],
    ['does not apply', () => flow.retry(options)],
    ['does not apply', () => plain.retry(options)],
    ['would undo', () => task.retry(options)],
  ] as const)
    await expect(retry()).rejects.toMatchObject({
      code: 'invalid_argument',
      message: expect.stringContaining(reason),
    });
});
