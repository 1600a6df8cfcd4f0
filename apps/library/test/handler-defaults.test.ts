import { beforeAll, describe, expect, test } from '@jest/globals';
import { handler, type Reeve, type SubmitOptions } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { startReeve } from '../src/testing.ts';

const hang = handler({
  name: 'hang',
  defaults: { queue: 'slow', retries: 2, backoff: 1, timeout: '20ms' },
  run: (_: null, { signal }) =>
    new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason))),
});
const parent = handler({
  name: 'parent',
  run: async (_: null, { submit }) => (await (await submit(hang, null)).describe()).spec.queue,
});

let reeve: Reeve;
beforeAll(async () => {
  const started = await startReeve({ handlers: { hang, parent } });
  atTestEnd(started.stop);
  reeve = started.reeve;
});

describe('a worker whose handler has defaults', () => {
  test.each<[SubmitOptions, number]>([
    [{}, 3],
    [{ retries: 0 }, 1],
    [{ once: true }, 1],
  ])('times out a task submitted by name with %j after %i attempts', async (options, attempts) => {
    const task = await reeve.submit('hang', null, options);
    expect(await task.finished()).toMatchObject({ attempts, error: { code: 'timed_out' } });
  });

  test("serves the handler's default queue", async () => {
    const task = await reeve.submit(hang, null, { retries: 1 });
    expect(await task.finished()).toMatchObject({ attempts: 2 });
    expect((await task.describe()).spec.queue).toBe('slow');
  });

  test('applies them to a child task', async () => {
    expect(await (await reeve.submit(parent, null)).result()).toBe('slow');
  });
});
