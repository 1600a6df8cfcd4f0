import { afterEach, describe, expect, test } from '@jest/globals';
import { eventually } from '@reeve/testkit';
import { AMPLE_GRACE_MS, isAlive, PoolHarness } from './pool-harness.ts';

const harness = new PoolHarness();
const { pool } = harness;

// Attempts left by a failed test must not affect later ones.
afterEach(() => pool.abortAll('draining'));

const pidOfRunner = async () => (await harness.result(harness.handle('act', { does: 'pid' }))) as number;

test('the pool starts', async () => {
  await pool.start();
});

describe('timeout', () => {
  test('a handler that honours its signal keeps its process', async () => {
    const patient = new PoolHarness({ graceMs: AMPLE_GRACE_MS });
    await patient.pool.start();
    const pid = await patient.result(patient.handle('act', { does: 'pid' }));
    expect(await patient.error(patient.handle('obey', {}, { timeoutMs: 50 }))).toMatchObject({ code: 'timed_out' });
    expect(await patient.result(patient.handle('act', { does: 'pid' }))).toBe(pid);
  });

  test('a handler that ignores its signal is killed after the grace period', async () => {
    const pid = await pidOfRunner();
    expect(await harness.error(harness.handle('ignore', {}, { timeoutMs: 50 }))).toMatchObject({ code: 'timed_out' });
    expect(isAlive(pid)).toBe(false);
  });
});

describe('cancellation', () => {
  test('a blocked handler is killed with its process', async () => {
    const pid = await pidOfRunner();
    const execution = await harness.block('disobedient');
    pool.abort(execution, 'cancelled');
    expect(await harness.error(execution)).toMatchObject({ code: 'cancelled' });
    expect(isAlive(pid)).toBe(false);
  });

  test('an attempt that is revoked just as it starts fails, and starts nowhere else', async () => {
    const runners = new URL('../fixtures/declining/', import.meta.url);
    const declining = new PoolHarness({ runners, graceMs: AMPLE_GRACE_MS });
    await declining.pool.start();
    const execution = declining.handle('act', { log: declining.file('about-to-start') });
    await eventually(() => declining.lines('about-to-start'), { what: 'the attempt is about to start' });
    declining.pool.abort(execution, 'cancelled');
    expect(await declining.error(execution)).toMatchObject({ code: 'cancelled' });
    expect(declining.pool.queueLength).toBe(0);
  });
});

describe('takeWaiting()', () => {
  test('returns an at-most-once attempt, which never enters the inbox of a busy process', async () => {
    await harness.warmUp();
    const first = harness.handle('obey', { log: harness.file('started') }, { repeat: 'once' });
    await eventually(() => harness.lines('started'), { what: 'the first runs' });
    const second = harness.handle('act', {}, { repeat: 'once' });
    expect(pool.queueLength).toBe(1);
    expect(pool.takeWaiting(second.queuedMs - 1)).toEqual([]);
    expect(pool.takeWaiting(second.queuedMs)).toEqual([second]);
    await pool.abortAll('draining');
    expect(harness.endsOf(first)).toMatchObject([{ kind: 'failed', error: { code: 'worker_stopped' } }]);
    expect(harness.endsOf(second)).toEqual([]);
  });

  test('returns nothing while a process is starting', async () => {
    const roomy = new PoolHarness({ slots: 2 });
    await roomy.pool.start();
    const first = roomy.handle('obey', { log: roomy.file('started') }, { repeat: 'once' });
    await eventually(() => roomy.lines('started'), { what: 'the first runs' });
    const second = roomy.handle('act', {}, { repeat: 'once' });
    // The pool starts a process for it in this turn of the event loop.
    await new Promise((resolve) => setImmediate(resolve));
    expect(roomy.pool.takeWaiting(performance.now())).toEqual([]);
    await roomy.result(second);
    await roomy.pool.abortAll('draining');
    expect(roomy.endsOf(first)).toMatchObject([{ kind: 'failed', error: { code: 'worker_stopped' } }]);
  });
});
