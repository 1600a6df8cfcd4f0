import { writeFileSync } from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import { NodeCipher } from '@reeve/sdk-core/encryption';
import { PoolHarness } from './pool-harness.ts';

const harness = new PoolHarness({ slots: 200, modules: ['shared.mjs'], processes: 'shared' });
const { pool } = harness;
const several = (count: number, handler: string, payload: object) =>
  Array.from({ length: count }, () => harness.handle(handler, payload));

test('a pool with shared processes starts', async () => {
  expect(await pool.start()).toContain('meet');
});

test('200 attempts run concurrently in one process', async () => {
  const executions = several(200, 'meet', { count: 200 });
  const pids = await Promise.all(executions.map((execution) => harness.result(execution)));
  expect(new Set(pids).size).toBe(1);
});

describe('other attempts in a shared process', () => {
  test('survive a call of process.exit', async () => {
    const held = harness.handle('hold', { name: 'exit' });
    expect(await harness.error(harness.handle('exit'))).toMatchObject({ code: 'handler_exited', exitCode: 3 });
    harness.handle('release', { name: 'exit' });
    expect(await harness.result(held)).toBe('released');
  });

  test.each([
    'a rejection',
    'a rejection between two timers',
    'a rejection between two immediates',
    'a throw in a timer',
    'a throw in an immediate',
    'a throw in a tick',
    'a throw in a microtask',
  ])('survive %s, which fails only its own attempt', async (cause) => {
    const file = harness.file(cause);
    const neighbour = harness.handle('linger', { file });
    const error = await harness.error(harness.handle('stray', { cause, file }));
    writeFileSync(file, '');
    expect(error).toMatchObject({ message: expect.stringMatching(/nobody waits/) });
    expect(await harness.result(neighbour)).toBe('done');
    expect(harness.events('handler_error_uncaught')).toEqual([]);
  });

  test.each([
    ['no key', undefined, false],
    ['another key', 'b', false],
    ['the same key', 'a', true],
  ])('with %s get the text of an untraceable error only if no other key has run', async (name, keyId, hasText) => {
    const encrypt = (id: string) => ({ encryptionKeyId: id, cipher: new NodeCipher(id, new Uint8Array(32)) });
    await harness.result(harness.handle('pid', {}, encrypt('a')));
    const payload = { cause: 'a throw in an I/O callback', file: harness.file(name) };
    const error = await harness.error(harness.handle('stray', payload, keyId === undefined ? {} : encrypt(keyId)));
    expect(error).toMatchObject({ stack: expect.stringContaining('shared.mjs') });
    expect(JSON.stringify(error).includes('nobody waits')).toBe(hasText);
  });

  test('are requeued after a crash, and only the culprit fails', async () => {
    const culprit = harness.handle('die', { count: 1 });
    const others = several(20, 'pid', {});
    expect(await harness.error(culprit)).toMatchObject({ code: 'handler_exited', signal: 'SIGKILL' });
    for (const other of others) expect(await harness.result(other)).toEqual(expect.any(Number));
    expect(others.map((other) => harness.endsOf(other).length)).toEqual(others.map(() => 1));
  });

  test('may finish before an overdue attempt is killed', async () => {
    const neighbour = harness.handle('last', { ms: 600 });
    const stubborn = harness.handle('ignore', {}, { timeoutMs: 20 });
    const cancelled = harness.handle('ignore');
    pool.abort(cancelled, 'cancelled');
    expect(await harness.result(neighbour)).toBe('done');
    expect(await harness.error(stubborn)).toMatchObject({ code: 'timed_out' });
    expect(await harness.error(cancelled)).toMatchObject({ code: 'cancelled' });
  }, 30_000);
});

describe('an isolated process', () => {
  test('runs handlers with isolate, and at-most-once tasks', async () => {
    const shared = await harness.result(harness.handle('pid'));
    const alone = await harness.result(harness.handle('alone'));
    const once = await harness.result(harness.handle('pid', {}, { repeat: 'once' }));
    expect([alone, once]).not.toContain(shared);
  });
});

test('the concurrency option of a handler limits its attempts', async () => {
  const executions = several(8, 'few', {});
  const most = await Promise.all(executions.map((execution) => harness.result(execution)));
  expect(Math.max(...(most as number[]))).toBe(2);
});
