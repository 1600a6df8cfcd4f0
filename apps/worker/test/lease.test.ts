import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, jest, test } from '@jest/globals';
import { type Coordination, monotonicClock } from '@reeve/client';
import { computeLease, monotonicMs } from '@reeve/execution';
import { eventually } from '@reeve/testkit';
import { AMPLE_GRACE_MS, isAlive, PoolHarness } from './pool-harness.ts';

const harness = new PoolHarness();
const { pool } = harness;

test('the pool starts', async () => {
  await pool.start();
});

describe('the lease', () => {
  test('a runner ends by itself when its lease does, even if its event loop is blocked', async () => {
    const pid = (await harness.result(harness.handle('act', { does: 'pid' }))) as number;
    const execution = await harness.block('without-lease');
    pool.renewLease(monotonicMs() + 200);
    expect(await harness.error(execution)).toMatchObject({ code: 'worker_lost', message: /lease/ });
    expect(isAlive(pid)).toBe(false);
  });

  test('attempts run again under a new lease', async () => {
    pool.renewLease(monotonicMs() + 60_000);
    expect(await harness.result(harness.handle('act', { id: 'again' }))).toBe('again');
  });

  test('nothing starts once it is over, as after a process stood still, until there is another', async () => {
    await harness.warmUp();
    pool.renewLease(monotonicMs());
    const late = harness.handle('act', { id: 'late' });
    await nextTurn();
    await nextTurn();
    expect([pool.busy, pool.queueLength]).toEqual([0, 1]);
    pool.renewLease(monotonicMs() + 60_000);
    expect(await harness.result(late)).toBe('late');
  });

  test.each([0, 50])('ends before the session can, even if the worker stands still for %i ms meanwhile', (stillMs) => {
    const client = { sessionTimeoutMs: 2_000, sessionDeadline: monotonicClock.now() + 1_000 } as Coordination;
    const { hrtime } = process;
    const standStill = (...previous: Parameters<typeof hrtime>) => {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, stillMs);
      return hrtime(...previous);
    };
    const sessionEndMs = monotonicMs() + client.sessionDeadline - monotonicClock.now();
    const spy = jest.spyOn(process, 'hrtime').mockImplementationOnce(standStill as typeof hrtime);
    const { endMs } = computeLease(client, 5_000);
    spy.mockRestore();
    expect(sessionEndMs - endMs).toBeGreaterThan(199);
  });
});

/** Waits until a process is stopped, or a zombie. The pool hears of nothing meanwhile. */
function blockUntil(pid: number, state: 'T' | 'Z'): void {
  const line = `until ps -o stat= -p ${pid} | grep -q ${state}; do sleep 0.02; done`;
  expect(spawnSync('sh', ['-c', line], { timeout: 10_000 }).status).toBe(0);
}

describe.each(['handler', 'command'] as const)('the runner of a %s', (kind) => {
  /** Long enough for a busy machine to stop a runner within it, milliseconds. */
  const LEASE_MS = 4_000;

  async function begin() {
    const own = new PoolHarness();
    await own.pool.start();
    const [log, file] = [own.file('begun'), own.file('end')];
    const runner = async () =>
      kind === 'handler'
        ? Number(await own.result(own.handle('act', { does: 'pid' })))
        : Number(((await own.result(own.shell('echo $PPID'))) as { stdout: string }).stdout);
    const linger = async () => {
      const line = `echo yes > '${log}'; until [ -e '${file}' ]; do sleep 0.05; done`;
      const execution = kind === 'handler' ? own.handle('linger', { log, file }) : own.shell(line);
      await eventually(() => own.lines('begun').length > 0, { what: 'the attempt runs' });
      return execution;
    };
    return { own, pid: await runner(), linger, release: () => writeFileSync(file, '') };
  }

  test('goes on after it stood still, when its lease was renewed meanwhile', async () => {
    const { own, pid, linger, release } = await begin();
    const endMs = monotonicMs() + LEASE_MS;
    own.pool.renewLease(endMs);
    const execution = await linger();
    // The thread that watches over a handler starts beside it, and tells nobody what it has read.
    await eventually(() => monotonicMs() > endMs - LEASE_MS + 1_000, { what: 'it has had time to read its lease' });
    process.kill(pid, 'SIGSTOP');
    blockUntil(pid, 'T');
    own.pool.renewLease(endMs + 60_000);
    await eventually(() => monotonicMs() > endMs, { what: 'the lease that it knows is over' });
    process.kill(pid, 'SIGCONT');
    release();
    expect(await own.end(execution)).toMatchObject({ kind: 'succeeded' });
  });

  test('is known to have ended for its lease, though a renewal came just after', async () => {
    const { own, pid, linger } = await begin();
    const execution = await linger();
    own.pool.renewLease(monotonicMs());
    blockUntil(pid, 'Z');
    own.pool.renewLease(monotonicMs() + 60_000);
    expect(await own.error(execution)).toMatchObject({ code: 'worker_lost' });
  });
});

test('nothing runs any more when all is said to have ended, whichever processes died before', async () => {
  const two = new PoolHarness({ slots: 2, graceMs: AMPLE_GRACE_MS });
  await two.pool.start();
  const [log, file] = [two.file('begun'), two.file('end')];
  const stubborn = two.handle('linger', { log, file });
  await eventually(() => two.lines('begun'), { what: 'the first attempt runs' });
  const dying = two.handle('act', { does: 'kill' });
  let left = -1;
  const ended = two.pool.idle().then(() => {
    left = two.pool.busy;
  });
  await two.error(dying);
  expect(left).toBe(-1);
  writeFileSync(file, '');
  await ended;
  expect(left).toBe(0);
  expect(two.endsOf(stubborn)).toMatchObject([{ kind: 'succeeded' }]);
});
