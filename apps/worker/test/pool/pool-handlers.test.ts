import { describe, expect, test } from '@jest/globals';
import { eventually } from '@reeve/testkit';
import { isAlive, PoolHarness } from './pool-harness.ts';

const harness = new PoolHarness({ slots: 2 });
const { pool } = harness;

test('start() returns the names of the handlers', async () => {
  expect(await pool.start()).toEqual(expect.arrayContaining(['act', 'checked', 'checked-result']));
});

describe('the return value of a handler', () => {
  test.each([['text'], [0], [false], [null], [[1, { a: 2 }]]])('%j is the result', async (value) => {
    expect(await harness.result(harness.handle('answer', value))).toEqual(value);
  });

  test('may be undefined', async () => {
    expect(await harness.result(harness.handle('answer', 'nothing'))).toBeUndefined();
  });

  test.each([
    ['instance', /result is an instance of URL/],
    ['circle', /result.self is a circular reference/],
    ['large', /2002 bytes as JSON; the limit is 1000/],
    ['umlauts', /1202 bytes as JSON; the limit is 1000/],
    ['deep', /more than 1000 levels deep/],
    ['abyss', /more than 1000 levels deep/],
  ])('%s fails without a retry', async (what, message) => {
    const end = await harness.end(harness.handle('answer', what));
    expect(end).toMatchObject({ kind: 'failed', retry: 'never', error: { code: 'result_invalid' } });
    expect(end.kind === 'failed' && end.error.message).toMatch(message);
  });

  test('is validated against the result schema', async () => {
    const end = await harness.end(harness.handle('checked-result', 3));
    expect(end).toMatchObject({ retry: 'policy', error: { code: 'result_invalid', message: /n: must be even/ } });
  });
});

describe('the input of a handler', () => {
  test('the context identifies the attempt', async () => {
    const execution = harness.handle('act', { does: 'context' }, { queue: 'fast', attempt: 7, fence: 4711 });
    expect(await harness.result(execution)).toMatchObject({
      taskId: execution.taskId,
      queue: 'fast',
      attempt: 7,
      workerId: 'worker-1',
      fence: 4711,
      signal: false,
    });
  });

  test('the payload is the output of its schema', async () => {
    expect(await harness.result(harness.handle('checked', 4))).toBe(40);
  });

  test('an invalid payload fails without a retry', async () => {
    const end = await harness.end(harness.handle('checked', 3));
    expect(end).toMatchObject({ retry: 'never', error: { code: 'payload_invalid' } });
  });

  test('the error for an unknown handler lists the known ones', async () => {
    const error = await harness.error(harness.handle('nobody'));
    expect(error).toMatchObject({ code: 'handler_unknown', message: expect.stringMatching(/"nobody".*act/) });
  });
});

describe('a handler that throws', () => {
  test.each([
    ['act', 'it went wrong'],
    ['throwAfterAwait', 'it went wrong later'],
  ])('%s: records the message, and the stack without internal frames', async (handler, message) => {
    const error = await harness.error(harness.handle(handler, { does: 'throw' }));
    expect(error).toMatchObject({ code: 'handler_failed', message });
    expect(error?.stack).toContain('handlers.mjs');
    expect(error?.stack).not.toContain('handler-runner');
  });

  test('fails even if the value cannot be converted to a string', async () => {
    expect(await harness.error(harness.handle('throwOdd'))).toMatchObject({ code: 'handler_failed' });
  });

  test('is not retried after DoNotRetry', async () => {
    expect(await harness.end(harness.handle('doNotRetry'))).toMatchObject({ retry: 'never' });
  });

  test('fails through its own unhandled rejection', async () => {
    const error = await harness.error(harness.handle('forget'));
    expect(error).toMatchObject({ code: 'handler_failed', message: expect.stringMatching(/nobody waits for me/) });
  });
});

describe('output', () => {
  test('printed lines are logged, up to a rate limit', async () => {
    const startMs = performance.now();
    await harness.end(harness.handle('print', { lines: 1_000 }));
    const isLine = ({ message }: { message: string }) => /^line \d+$/.test(message);
    await eventually(() => harness.logged.some(isLine), { what: 'a line is logged' });
    const seconds = Math.ceil((performance.now() - startMs) / 1_000) + 1;
    expect(harness.logged.filter(isLine).length).toBeLessThanOrEqual(100 * seconds);
  });
});

test('stop() leaves no process behind', async () => {
  const pid = (await harness.result(harness.handle('act', { does: 'pid' }))) as number;
  const blocked = await harness.block('stopped');
  await pool.stop();
  expect(harness.endsOf(blocked)).toMatchObject([{ kind: 'failed', error: { code: 'worker_stopped' } }]);
  expect(isAlive(pid)).toBe(false);
});
