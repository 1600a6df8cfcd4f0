import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { describe, expect, jest, test } from '@jest/globals';
import { type Coordination, monotonicClock } from '@reeve/client';
import { computeLease, monotonicMs } from '@reeve/execution';
import { eventually } from '@reeve/testkit';
import { AMPLE_GRACE_MS, isAlive, PoolHarness } from './pool/pool-harness.ts';

const harness = new PoolHarness();
const { pool } = harness;

test('the pool starts', async () => {
  await pool.start();
});

describe('lease', () => {
  test('a runner kills itself when the lease expires, even with a blocked event loop', async () => {
    const pid = (await harness.result(harness.handle('act', { does: 'pid' }))) as number;
    const execution = await harness.block('without-lease');
    pool.renewLease(monotonicMs() + 200);
    expect(await harness.error(execution)).toMatchObject({ code: 'worker_lost', message: /lease/ });
    expect(isAlive(pid)).toBe(false);
  });

  test('attempts run again after a renewal', async () => {
    pool.renewLease(monotonicMs() + 60_000);
    expect(await harness.result(harness.handle('act', { id: 'again' }))).toBe('again');
  });

  test.each([0, 50])('computeLease() ends before the session, even if the worker pauses for %i ms in it', (stillMs) => {
    const client = { sessionTimeoutMs: 2_000, sessionDeadline: monotonicClock.now() + 1_000 } as Coordination;
    const { hrtime } = process;
    const standStill = (...previous: Parameters<typeof hrtime>) => {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, stillMs);
      return hrtime(...previous);
    };
    // In this order, a pause between the two clock reads cannot shrink the margin.
    const sessionEndMs = client.sessionDeadline - monotonicClock.now() + monotonicMs();
    const spy = jest.spyOn(process, 'hrtime').mockImplementationOnce(standStill as typeof hrtime);
    const { endMs } = computeLease(client, 5_000);
    spy.mockRestore();
    expect(sessionEndMs - endMs).toBeGreaterThan(199);
  });
});

/** Blocks this process until `pid` is stopped or a zombie, so that the pool sees no event meanwhile. */
function blockUntil(pid: number, state: 'T' | 'Z'): void {
  const line = `until ps -o stat= -p ${pid} | grep -q ${state}; do sleep 0.02; done`;
  expect(spawnSync('sh', ['-c', line], { timeout: 10_000 }).status).toBe(0);
}

describe.each(['handler', 'command'] as const)('the runner of a %s', (kind) => {
  /** Long enough for a busy machine to pause a runner before it expires. */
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

  test('survives a pause if its lease was renewed meanwhile', async () => {
    const { own, pid, linger, release } = await begin();
    const endMs = monotonicMs() + LEASE_MS;
    own.pool.renewLease(endMs);
    const execution = await linger();
    // The watchdog thread starts asynchronously, and does not acknowledge renewals.
    await eventually(() => monotonicMs() > endMs - LEASE_MS + 1_000, {
      what: 'the runner has had time to read its lease',
    });
    process.kill(pid, 'SIGSTOP');
    blockUntil(pid, 'T');
    own.pool.renewLease(endMs + 60_000);
    await eventually(() => monotonicMs() > endMs, { what: "the runner's last known lease expires" });
    process.kill(pid, 'SIGCONT');
    release();
    expect(await own.end(execution)).toMatchObject({ kind: 'succeeded' });
  });

  test('reports worker_lost for an expired lease, although a renewal followed', async () => {
    const { own, pid, linger } = await begin();
    const execution = await linger();
    own.pool.renewLease(monotonicMs());
    blockUntil(pid, 'Z');
    own.pool.renewLease(monotonicMs() + 60_000);
    expect(await own.error(execution)).toMatchObject({ code: 'worker_lost' });
  });
});

test('idle() waits for all attempts when another process dies first', async () => {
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
