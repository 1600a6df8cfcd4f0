import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, jest, test } from '@jest/globals';
import { checkRelease } from '@reeve/library/testing';
import { connect, type Reeve, type ShareableTaskHandle } from '@reeve/sdk';
import { atTestEnd, eventually, startApacheZooKeeper, startReeveCoordinator, temporaryDirectory } from '@reeve/testkit';
import { Member } from '../../e2e/fleet.ts';
import { authOf, startStage } from '../../e2e/roles/stage.ts';

jest.setTimeout(600_000);

const HANDLERS = fileURLToPath(new URL('../../e2e/fixtures/limited-handlers.mjs', import.meta.url));
const SOON = { deadlineMs: 90_000 };

async function start(role: 'master' | 'worker', words: readonly string[]): Promise<Member> {
  const member = new Member(role, role, role === 'worker' ? [...words, '--handlers', HANDLERS] : words);
  member.start();
  atTestEnd(() => member.stop());
  await member.ready();
  return member;
}

/** Submits tasks whose steps log to one file, and run until `open` is called. */
function prepareCalls(reeve: Reeve) {
  const [log, gate] = [join(temporaryDirectory(), 'log'), join(temporaryDirectory(), 'gate')];
  const read = () => (existsSync(log) ? readFileSync(log, 'utf8').trim().split('\n') : []);
  return {
    read,
    submit: (handler: string, name: string) => reeve.submit(handler, { name, key: 'api:acme', log, gate }),
    started: (count: number) => eventually(() => read().length === count, { what: `${count} starts`, ...SOON }),
    open: () => writeFileSync(gate, ''),
  };
}

const waitsFor = (task: ShareableTaskHandle, code: string) =>
  eventually(async () => (await task.describe()).reason?.code === code, { what: `the reason ${code}`, ...SOON });

describe.each([
  ['Reeve', startReeveCoordinator],
  ['Apache ZooKeeper', startApacheZooKeeper],
])('limits on steps with real processes on %s', (_, startCoordinator) => {
  test('hold in a namespace and in both executors, while the primary and the worker are killed', async () => {
    const { address } = await startCoordinator({ tickMs: 500 });
    const master = await start('master', ['--connect', address]);
    const root = await connect({ connect: address });
    await root.namespaces.create('team');
    const reeve = await connect({ connect: address, namespace: 'team' });
    for (const client of [root, reeve]) atTestEnd(() => client.close());
    const words = ['--connect', address, '--namespace', 'team', '--concurrency', '4'];
    const worker = await start('worker', words);
    await reeve.keys.set('api', { limit: 1 });
    const calls = prepareCalls(reeve);
    const first = await calls.submit('shared', 'first');
    await calls.started(1);
    const second = await calls.submit('isolated', 'second');
    await waitsFor(second, 'step_limited');
    expect(await checkRelease({ handlers: [HANDLERS], connect: address, namespace: 'team' })).toMatchObject({
      outcome: 'passed',
    });

    await master.kill();
    await start('master', ['--connect', address]);
    const third = await calls.submit('shared', 'third');
    await waitsFor(third, 'step_limited');
    expect(calls.read()).toEqual(['+first']);

    await worker.kill();
    await waitsFor(first, 'no_worker');
    await start('worker', words);
    await calls.started(2);
    calls.open();
    await Promise.all([first.result(), second.result(), third.result()]);
    const [, ...after] = calls.read();
    expect(after.map((line) => line[0]).join('')).toBe('+-+-+-');
  });
});

test('a worker and a master that have only their own roles admit steps', async () => {
  const { address } = await startReeveCoordinator();
  const { sessions } = await startStage(address);
  const reeve = sessions.get('operator') as Reeve;
  await start('worker', ['--connect', address, '--auth', authOf('worker'), '--concurrency', '4']);
  await reeve.keys.set('api', { limit: 1 });
  const calls = prepareCalls(reeve);
  const first = await calls.submit('shared', 'first');
  await calls.started(1);
  const second = await calls.submit('shared', 'second');
  await waitsFor((sessions.get('viewer') as Reeve).task(second.taskId), 'step_limited');
  calls.open();
  await Promise.all([first.result(), second.result()]);
  expect(calls.read()).toEqual(['+first', '-first', '+second', '-second']);
});
