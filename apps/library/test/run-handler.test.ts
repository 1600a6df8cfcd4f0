import { describe, expect, test } from '@jest/globals';
import { DoNotRetry, handler, type RunContext } from '@reeve/sdk';
import { type RunHandlerOptions, runHandler } from '../src/testing.ts';

const untilAborted = (_: unknown, { signal }: RunContext) =>
  new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
const never = () => new Promise(() => {});
const fail = (message: string) => {
  throw new TypeError(message);
};

describe('runHandler() reports', () => {
  test.each<[string, (payload: never, context: RunContext) => unknown, RunHandlerOptions, object]>([
    ['the result with its types', () => ({ at: new Date(0) }), {}, { result: { at: new Date(0) } }],
    ['its failure', () => fail('no'), {}, { outcome: 'failed', error: { message: 'no' }, thrown: new TypeError('no') }],
    ['a result that cannot be stored', () => Symbol(), {}, { outcome: 'failed', error: { code: 'result_invalid' } }],
    ['its time-out', untilAborted, { timeoutMs: 5 }, { outcome: 'failed', error: { code: 'timed_out' } }],
    ['the same where it heeds no signal', never, { timeoutMs: 5, graceMs: 5 }, { error: { code: 'timed_out' } }],
    [
      'a cancellation',
      untilAborted,
      { signal: AbortSignal.timeout(5), retries: 3 },
      { outcome: 'cancelled', attempts: 1 },
    ],
    ['that it was cancelled before', untilAborted, { signal: AbortSignal.abort() }, { outcome: 'cancelled' }],
    [
      'the context that the handler received',
      (_, { attempt, fence }) => [attempt, fence],
      { attempt: 3, context: { fence: 7 } },
      { result: [3, 7] },
    ],
  ])('%s', async (_, run, options, expected) => {
    expect(await runHandler(run as (payload: unknown) => unknown, null, options)).toMatchObject(expected);
  });
});

test('runHandler() retries a failure and passes on the checkpoint', async () => {
  const flaky = handler({
    run: async (_: null, { attempt, saved, save, progress }) => {
      progress(attempt / 3, `try ${attempt}`);
      await save([...((saved as number[] | undefined) ?? []), attempt]);
      return attempt < 3 ? fail('not yet') : 'done';
    },
  });
  expect(await runHandler(flaky, null, { retries: 1 })).toMatchObject({
    outcome: 'failed',
    attempts: 2,
    saved: [1, 2],
  });
  const run = await runHandler(flaky, null, { retries: 9 });
  expect(run).toMatchObject({ outcome: 'succeeded', result: 'done', attempts: 3, saved: [1, 2, 3] });
  expect(run.progress.map(({ note }) => note)).toEqual(['try 1', 'try 2', 'try 3']);
  expect(run).not.toHaveProperty('thrown');
});

describe('runHandler() with child tasks', () => {
  const size = handler({ name: 'size', run: ({ file }: { file: string }) => file.length });
  const total = async (files: readonly string[], { submit }: RunContext) => {
    const children = await Promise.all(files.map((file) => submit(size, { file })));
    const sizes = await Promise.all(children.map((child) => child.result()));
    return sizes.reduce((sum, one) => sum + one, 0);
  };

  test('returns the results of the mocks, and calls each once across attempts', async () => {
    const asked: string[] = [];
    const children = {
      size: ({ file }: { file: string }) => {
        asked.push(file);
        return 10;
      },
    };
    const flaky = async (files: readonly string[], context: RunContext) => {
      const sum = await total(files, context);
      return context.attempt === 1 ? fail('crash') : sum;
    };
    const run = await runHandler(flaky, ['a', 'b'], { children, retries: 1 });
    expect(run).toMatchObject({ outcome: 'succeeded', result: 20, attempts: 2 });
    expect(asked).toEqual(['a', 'b']);
  });

  test('rejects like the SDK when a mock throws', async () => {
    const { thrown } = await runHandler(total, ['a'], { children: { size: () => fail('no disk') } });
    expect(thrown).toMatchObject({ code: 'task_failed', facts: { status: { error: { message: 'no disk' } } } });
  });

  test('names a child that has no mock', async () => {
    const { error } = await runHandler(total, ['a']);
    expect(error?.message).toMatch(/^No mock for child task "size"\. Add it to "children"/);
  });
});

test('runHandler() does not retry after DoNotRetry', async () => {
  const hopeless = () => {
    throw new DoNotRetry('never');
  };
  expect(await runHandler(hopeless, null, { retries: 9 })).toMatchObject({ outcome: 'failed', attempts: 1 });
});

test('runHandler() rejects a payload that cannot be submitted', async () => {
  await expect(runHandler(() => 1, { id: Symbol() })).rejects.toMatchObject({ code: 'invalid_task' });
});
