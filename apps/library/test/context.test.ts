import { expect, jest, test } from '@jest/globals';
import { defineWorker, durableHandler, handler, type RunContext } from '../src/index.ts';
import { runHandler } from '../src/testing.ts';

test('a copy of the context keeps working members, and no internals', async () => {
  const work = async (_: null, context: RunContext) => {
    const copy = { ...context };
    copy.log(copy.handler);
    copy.logger.info('hello');
    copy.progress(0.5);
    await copy.save(7);
    await copy.submit('child');
    return [copy.signal === context.signal, copy.tags, 'host' in copy];
  };
  expect(await runHandler(work, null)).toMatchObject({
    result: [true, {}, false],
    log: expect.stringMatching(/^work\n.*hello/),
    progress: [{ fraction: 0.5 }],
    saved: 7,
    children: [{ handler: 'child' }],
  });
});

test('a copy of a durable context keeps its members, and submittedAt is the same in every replay', async () => {
  const work = durableHandler({
    run: async (_: null, context) => {
      const copy = { ...context };
      const first = await copy.step('first', () => copy.submittedAt);
      await copy.sleep('pause', '2 weeks');
      return [typeof first, first === copy.submittedAt, copy.signal === context.signal];
    },
  });
  expect(await runHandler(work, null, { crashTest: true })).toMatchObject({ result: ['number', true, true] });
});

test.each(['signal', 'logger'] as const)('context.%s can be replaced, as middleware does', async (name) => {
  const replacement = {};
  const work = (_: null, context: RunContext) => {
    Object.assign(context, { [name]: replacement });
    return [context[name] === replacement, { ...context }[name] === replacement];
  };
  expect((await runHandler(work, null)).result).toEqual([true, true]);
});

test('retriesLeft counts down to 0', async () => {
  const work = handler({
    run: (_, { retriesLeft, submittedAt, log }) => {
      log(retriesLeft, submittedAt);
      if (retriesLeft > 0) throw new Error('again');
    },
  });
  expect((await runHandler(work, null, { retries: 2, context: { submittedAt: 5 } })).log).toBe('2 5\n1 5\n0 5\n');
});

test('progress() warns once about values that are not fractions', async () => {
  const emitted = jest.spyOn(process, 'emitWarning').mockImplementation(() => {});
  const work = (values: number[], { progress }: RunContext) => values.map((value) => progress(value));
  expect((await runHandler(work, [0, 1, 1 + Number.EPSILON])).log).toBe('');
  expect((await runHandler(work, [50, 60])).log).toMatch(/^Warning: progress\(50\) is shown as 100%.*\n$/);
  expect(emitted.mock.calls).toMatchObject([[expect.any(String), { code: 'REEVE_PROGRESS_INVALID' }]]);
  emitted.mockRestore();
});

test('runHandler() uses the fallback handler for an unlisted name', async () => {
  const worker = defineWorker({ handlers: [handler({ name: '*', run: (_, context) => context.handler })] });
  expect(await runHandler('sync.shop', null, { worker })).toMatchObject({ result: 'sync.shop' });
});
