import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { startReeve, type TestReeve } from '@reeve/library/testing';
import type { ShareableTaskHandle } from '@reeve/sdk';
import { atTestEnd, eventually, eventuallyPasses, temporaryDirectory } from '@reeve/testkit';
import { Member } from '../fleet.ts';

jest.setTimeout(90_000);

const HANDLERS = fileURLToPath(new URL('../fixtures/undo-handlers.mjs', import.meta.url));

let cluster: TestReeve;

beforeAll(async () => {
  cluster = await startReeve({ handlers: { unused: () => {} } });
  atTestEnd(cluster.stop);
  const worker = new Member('worker', 'worker', ['--connect', cluster.connect, '--handlers', HANDLERS, '--slots', '1']);
  worker.start();
  atTestEnd(() => worker.stop());
  await worker.ready();
}, 90_000);

async function submit(handler: string, faults: readonly string[], options = {}) {
  const directory = temporaryDirectory();
  for (const fault of faults) writeFileSync(join(directory, fault), '');
  const task = await cluster.reeve.submit(handler, directory, options);
  const takeLog = () => {
    const lines = readFileSync(join(directory, 'log'), 'utf8').trim().split('\n');
    rmSync(join(directory, 'log'));
    return lines;
  };
  return { task, takeLog, repair: () => faults.map((fault) => rmSync(join(directory, fault))) };
}

function untilWaiting(task: ShareableTaskHandle): Promise<unknown> {
  const isWaiting = async () =>
    (await task.steps()).entries.some(({ name, state }) => name === 'ship' && state === 'pending');
  return eventually(isWaiting, { what: 'the task waits', deadlineMs: 40_000 });
}

function untilSuspended(task: ShareableTaskHandle): Promise<unknown> {
  const isSuspended = async () => (await task.describe()).state === 'waiting';
  return untilWaiting(task).then(() => eventually(isSuspended, { what: 'the task is suspended', deadlineMs: 40_000 }));
}

/** Starts a worker that kills a blocked process after about three seconds. */
function startHastyWorker(queue: string, ...more: readonly string[]): void {
  const words = ['--connect', cluster.connect, '--handlers', HANDLERS, '--queues', queue, '--grace', '100ms'];
  const worker = new Member('worker', queue, [...words, ...more]);
  worker.start();
  atTestEnd(() => worker.stop());
}

describe('a durable handler in a child process', () => {
  test('undoes its steps after a step and then an undo have killed the process, and again after a retry', async () => {
    const { task, takeLog } = await submit('book', ['kill charge', 'kill release']);
    const { outcome, error } = await task.finished();
    expect([outcome, error?.message]).toEqual(['failed', expect.not.stringContaining('undo')]);
    const undone = ['refund undefined', 'release RESERVE', 'release RESERVE'];
    expect(takeLog()).toEqual(['reserve', 'mail', 'charge', ...undone]);
    await task.retry({ keep: true });
    await untilWaiting(task);
    await task.cancel({ by: 'ada' });
    expect(await task.finished()).toMatchObject({ outcome: 'cancelled', cancellation: { by: 'ada' } });
    expect(takeLog()).toEqual(['reserve', 'charge', 'refund CHARGE', 'release RESERVE']);
    expect((await task.steps()).entries.flatMap(({ undoes }) => undoes ?? [])).toEqual(['charge', 'reserve']);
  });

  test('names an undo that has failed after a cancellation', async () => {
    const { task } = await submit('book', ['fail refund']);
    await untilWaiting(task);
    await task.cancel({ by: 'ada' });
    expect((await task.finished()).error?.message).toBe(
      'The task was cancelled by ada; the undo of step "charge" did not complete: refund is down',
    );
    expect((await task.steps()).entries.filter(({ undoes }) => undoes)).toMatchObject([
      { undoes: 'charge', state: 'failed' },
      { undoes: 'reserve', state: 'succeeded' },
    ]);
  });

  test('cleans up and undoes a cancelled task whose replay outlasts the grace period', async () => {
    startHastyWorker('hasty');
    const { task, takeLog } = await submit('slowReplay', [], { queue: 'hasty' });
    await untilSuspended(task);
    await task.cancel({ by: 'ada' });
    const { outcome, error } = await task.finished();
    expect([outcome, error?.undoFailed]).toEqual(['cancelled', undefined]);
    expect(takeLog()).toEqual(['reserve', 'charge', 'close', 'refund', 'release']);
  });

  test('is not blamed for a cancelled neighbour that blocks their shared process', async () => {
    startHastyWorker('shared', '--concurrency', '4');
    const [shared, own, other] = [temporaryDirectory(), temporaryDirectory(), temporaryDirectory()];
    writeFileSync(join(other, 'blocks'), '');
    const start = (directory: string) => cluster.reeve.submit('neighbour', { directory, shared }, { queue: 'shared' });
    const [task, blocker] = [await start(own), await start(other)];
    await Promise.all([task, blocker].map(untilSuspended));
    writeFileSync(join(shared, 'cancelled'), '');
    await Promise.all([task.cancel(), blocker.cancel()]);
    const { error } = await task.finished();
    await blocker.cancel({ force: true }).catch(() => {});
    expect([error?.undoFailed, readFileSync(join(own, 'log'), 'utf8')]).toEqual([undefined, 'reserve\nrelease\n']);
    expect(JSON.stringify(await task.describe())).not.toContain('blocked its process');
  });

  test('ends the process in which the replay for the undos is still running', async () => {
    // The timeout shortens the replay's deadline, which is otherwise a minute.
    const { task, takeLog } = await submit('polling', [], { timeout: '10s' });
    await task.finished();
    const pid = Number(takeLog().at(-1)?.split(' ')[1]);
    await eventuallyPasses(() => expect(() => process.kill(pid, 0)).toThrow('ESRCH'), 40_000);
  });

  test('undoes nothing after a forced cancellation', async () => {
    const { task, takeLog } = await submit('book', []);
    await untilWaiting(task);
    await task.cancel({ force: true });
    await task.finished();
    expect(takeLog()).toEqual(['reserve', 'mail', 'charge']);
  });

  test('is retried without the child whose failure it had caught', async () => {
    const { task, takeLog, repair } = await submit('pay', ['fail card', 'fail ship']);
    await task.finished();
    repair();
    await task.retry();
    await task.result();
    expect(takeLog()).toEqual(['card', 'invoice', 'ship', 'ship']);
  });
});
