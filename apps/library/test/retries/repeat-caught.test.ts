import { describe, expect, test } from '@jest/globals';
import { durableHandler } from '@reeve/sdk';
import { shareServer } from '../shared-server.ts';

const startWorker = shareServer();

const ITEMS = ['a', 'b', 'c', 'd'];

/** Runs a batch in which `a` and `c` fail. The step that logs a failure looks like a fallback. */
async function runBatch(kind: string, { throwsCount = true } = {}) {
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
      await step('report', () => send('report'));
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
    const { reopen, kept } = await task.retry({ repeatCaught: true });
    expect(reopen.map(({ name }) => name)).toEqual(kind === 'steps' ? ['a', 'c'] : ['child a', 'child c']);
    expect(kept.map(({ name }) => name)).toContain('report');
    expect(await task.result()).toBe(0);
    expect(sent.sort()).toEqual(['a', 'c']);
  });

  test('does not apply to the next retry', async () => {
    const { task, sent, down } = await runBatch(kind);
    down.delete('a');
    await task.retry({ repeatCaught: true });
    await expect(task.result()).rejects.toThrow('1 items');
    down.clear();
    await task.retry();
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
    await task.retry();
    expect(await task.result()).toBe(0);
    expect(new Set(sent)).toEqual(new Set(['a', 'c']));
  });
});

test('a bulk retry takes repeatCaught', async () => {
  const { reeve, task, down } = await runBatch('steps');
  down.clear();
  const filter = { handler: 'batch', since: (await task.describe()).spec.submittedAt };
  await expect(reeve.tasks.retry(filter, { repeatCaught: true, fresh: true })).rejects.toMatchObject({
    code: 'invalid_argument',
  });
  expect(await reeve.tasks.retry(filter, { repeatCaught: true })).toMatchObject({ done: 1 });
  expect(await task.result()).toBe(0);
});
