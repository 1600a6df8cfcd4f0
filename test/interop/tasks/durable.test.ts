import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { connect, type Reeve, type ShareableTaskHandle } from '@reeve/sdk';
import { atTestEnd, eventually, startApacheZooKeeper, temporaryDirectory } from '@reeve/testkit';
import { Member } from '../../e2e/fleet.ts';

const HANDLERS = fileURLToPath(new URL('../../e2e/fixtures/durable-handlers.mjs', import.meta.url));
const SOON = { deadlineMs: 40_000 };

describe('durable handlers in real processes on Apache ZooKeeper', () => {
  let address: string;
  let reeve: Reeve;
  let master: Member;
  let worker: Member;

  async function start(role: 'master' | 'worker', ...words: readonly string[]): Promise<Member> {
    const member = new Member(role, role, ['--connect', address, ...words]);
    member.start();
    atTestEnd(() => member.stop());
    await member.ready();
    return member;
  }

  const suspendedFor = (task: ShareableTaskHandle, code: string) =>
    eventually(async () => (await task.describe()).reason?.code === code, { what: `the task is ${code}`, ...SOON });

  async function submitOrder() {
    const log = join(temporaryDirectory(), 'steps');
    const task = await reeve.submit('order', { log });
    await suspendedFor(task, 'awaiting_children');
    const steps = () => readFileSync(log, 'utf8').trim().split('\n');
    return { task, child: reeve.task(steps()[1]?.slice('child '.length) ?? ''), steps };
  }

  beforeAll(async () => {
    ({ address } = await startApacheZooKeeper());
    master = await start('master');
    worker = await start('worker', '--handlers', HANDLERS, '--slots', '1');
    reeve = await connect({ connect: address });
    atTestEnd(() => reeve.close());
  }, 120_000);

  test('resume after the primary and the worker are killed, and repeat no step', async () => {
    const { task, child, steps } = await submitOrder();
    await suspendedFor(child, 'awaiting_signal');
    const streamed = Readable.from(task.stream('steps')).toArray();
    await Promise.all([master.kill(), worker.kill()]);
    await task.sendSignal('ship', 'by air');
    await child.sendSignal('approve', 'ada');
    [master, worker] = await Promise.all([
      start('master'),
      start('worker', '--handlers', HANDLERS, '--concurrency', '4'),
    ]);
    expect(await task.result()).toEqual({ answer: 'ada', payload: 'by air' });
    expect(steps()).toEqual(['reserve', `child ${child.taskId}`, 'pack']);
    expect(await streamed).toMatchObject([{ step: 'reserve' }, { step: `child ${child.taskId}` }, { step: 'pack' }]);
  }, 120_000);

  test('clean up when cancelled, cancel their children, and resume with them after a retry', async () => {
    const { task, child, steps } = await submitOrder();
    await task.cancel({ by: 'ada' });
    const cancelled = { outcome: 'cancelled', cancellation: { by: 'ada' } };
    expect(await Promise.all([task.finished(), child.finished()])).toMatchObject([cancelled, cancelled]);
    await expect(task.retry()).rejects.toMatchObject({ code: 'retry_refused' });
    await task.retry({ keep: true });
    await suspendedFor(child, 'awaiting_signal');
    await child.sendSignal('approve', 'bob');
    await task.sendSignal('ship', 'by sea');
    expect(await task.result()).toEqual({ answer: 'bob', payload: 'by sea' });
    expect(steps()).toEqual(['reserve', `child ${child.taskId}`, 'release', 'pack']);
  }, 120_000);

  test('a plain parent is requeued when its worker drains, and cascade cancels its descendants without a worker', async () => {
    const root = await reeve.submit('chain', { depth: 2 }, { tags: { kind: 'chain' } });
    const list = async () => (await reeve.list({ tags: { kind: 'chain' } })).tasks;
    await eventually(async () => (await list()).length === 3, { what: 'the chain is complete', ...SOON });
    await worker.stop();
    expect(await worker.exited).toMatchObject({ code: 0 });
    expect((await root.describe()).attempts).toMatchObject([{ code: 'worker_stopped' }]);
    await root.cancel({ cascade: true });
    const statuses = await Promise.all((await list()).map(({ taskId }) => reeve.task(taskId).finished()));
    expect(statuses.map(({ outcome }) => outcome)).toEqual(['cancelled', 'cancelled', 'cancelled']);
  }, 120_000);
});
