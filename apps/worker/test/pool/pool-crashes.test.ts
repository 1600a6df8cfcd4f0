import { writeFileSync } from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import type { AttemptSpec } from '@reeve/execution';
import { eventually } from '@reeve/testkit';
import { isAlive, PoolHarness } from './pool-harness.ts';

const harness = new PoolHarness({ slots: 2, memoryMaxMb: 48 });
const { pool } = harness;
const single = new PoolHarness();

test('both pools start', async () => {
  await Promise.all([pool.start(), single.pool.start()]);
});

describe('a handler that ends its process', () => {
  test.each([
    ['exit', { code: 'handler_exited', exitCode: 3 }],
    ['kill', { code: 'handler_exited', signal: 'SIGKILL' }],
    ['abort', { code: 'handler_exited', signal: 'SIGABRT' }],
    ['scribble', { code: 'handler_exited', signal: 'SIGKILL' }],
  ])('%s: only its own attempt fails, and the next one runs', async (does, error) => {
    expect(await harness.error(harness.handle('act', { does }))).toMatchObject(error);
    expect(await harness.result(harness.handle('act', { id: 'next' }))).toBe('next');
  });

  test('reports running out of memory, with the limit', async () => {
    const error = await harness.error(harness.handle('eatMemory'));
    expect(error).toMatchObject({ code: 'handler_exited', message: expect.stringMatching(/memory.*48 MB/) });
  });

  test.each(['exit', 'kill', 'abort'])('%s: every other attempt in the inbox runs exactly once', async (does) => {
    await single.warmUp();
    const log = single.file(`ran-${does}`);
    const ids = Array.from({ length: 41 }, (_, i) => `${i}`);
    const executions = ids.map((id) => single.handle('act', { id, log, does: id === '20' ? does : undefined }));
    const results = await Promise.all(executions.map((execution) => single.result(execution)));
    expect(results.filter((_, i) => i !== 20)).toEqual(ids.filter((id) => id !== '20'));
    expect(results[20]).toMatchObject({ kind: 'failed', error: { code: 'handler_exited' } });
    expect(executions.map((execution) => single.endsOf(execution).length)).toEqual(ids.map(() => 1));
    expect(single.lines(`ran-${does}`)).toEqual(ids);
  });
});

describe('code that a finished handler left behind', () => {
  test.each([
    ['throw late', /too late/],
    ['exit late', /process\.exit\(3\) was called after/],
  ])('%s: spares the running attempt, and logs the finished task', async (does, reason) => {
    await single.warmUp();
    const [now, log, end] = ['now', 'log', 'end'].map((name) => single.file(`${name}-${does}`)) as [
      string,
      string,
      string,
    ];
    const culprit = single.handle('act', { does, file: now });
    const pid = await single.result(culprit);
    const innocent = single.handle('linger', { log, file: end });
    await eventually(() => single.lines(`log-${does}`), { what: 'the innocent attempt runs' });
    writeFileSync(now, '');
    const isNamed = ({ facts }: { facts: { event?: string } }) => facts.event === 'handler_error_uncaught';
    const line = await eventually(() => single.logged.splice(0).find(isNamed), { what: 'the log names the culprit' });
    expect(line.facts).toMatchObject({ taskId: culprit.taskId, reason: expect.stringMatching(reason) });
    writeFileSync(end, '');
    expect(await single.result(innocent)).toBe(pid);
    // The state of the process is unknown, so the next attempt gets a new one.
    expect(await single.result(single.handle('act', { does: 'pid' }))).not.toBe(pid);
  });
});

describe('a handler that blocks its event loop', () => {
  test('lets the attempts behind it run in another process, once each', async () => {
    await harness.warmUp();
    const file = harness.file('go-on');
    const log = harness.file('ran-behind');
    const ids = Array.from({ length: 20 }, (_, i) => `${i}`);
    const blocker = harness.handle('act', { does: 'block', file });
    const behind = ids.map((id) => harness.handle('act', { id, log }));
    const results = await Promise.all(behind.map((execution) => harness.result(execution)));
    expect(results).toEqual(ids);
    expect(harness.endsOf(blocker)).toEqual([]);
    writeFileSync(file, '');
    expect(await harness.result(blocker)).toBe('unblocked');
    expect([...harness.lines('ran-behind')].sort()).toEqual([...ids].sort());
  });

  test('lets takeUnstarted() reclaim the attempts behind it, which never run', async () => {
    await single.warmUp();
    const file = single.file('taken-back');
    const log = single.file('ran-taken-back');
    const blocker = single.handle('act', { does: 'block', file, id: 'blocker', log });
    const behind = Array.from({ length: 5 }, (_, i) => single.handle('act', { id: `${i}`, log }));
    await eventually(() => single.lines('ran-taken-back'), { what: 'the blocker runs' });
    expect(new Set(single.pool.takeUnstarted())).toEqual(new Set<AttemptSpec>(behind));
    writeFileSync(file, '');
    expect(await single.result(blocker)).toBe('unblocked');
    expect(await single.result(single.handle('act', { id: 'last', log }))).toBe('last');
    expect(single.lines('ran-taken-back')).toEqual(['blocker', 'last']);
    expect(behind.flatMap((execution) => single.endsOf(execution))).toEqual([]);
  });

  test('is killed with its process after its timeout', async () => {
    const pid = (await single.result(single.handle('act', { does: 'pid' }))) as number;
    const error = await single.error(single.handle('act', { does: 'block' }, { timeoutMs: 100 }));
    expect(error).toEqual({ code: 'timed_out', message: expect.stringContaining('100 ms') });
    expect(isAlive(pid)).toBe(false);
  });
});
