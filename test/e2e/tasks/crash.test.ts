import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { connect } from '@reeve/sdk';
import { atTestEnd, eventually, startReeveCoordinator, temporaryDirectory } from '@reeve/testkit';
import { Member } from '../fleet.ts';

/** Long enough that no session expires during a test. */
const SESSION = ['--session-timeout', '30s'];
const SOON_MS = 5_000;

async function members() {
  const { address } = await startReeveCoordinator({ tickMs: 2_000 });
  const place = ['--connect', address, ...SESSION];
  const start = async (role: 'master' | 'worker', name: string, ...words: readonly string[]) => {
    const member = new Member(role, name, [...place, ...words]);
    member.start();
    atTestEnd(() => member.stop());
    await member.ready();
    return member;
  };
  const reeve = await connect({ connect: address });
  atTestEnd(() => reeve.close());
  const leads = async (name: string) =>
    (await reeve.masters()).some(({ masterId, role }) => masterId === name && role === 'primary');
  return { start, reeve, leads };
}

describe('after kill -9, without waiting for the session to expire,', () => {
  test('the standby master takes over', async () => {
    const { start, leads } = await members();
    const first = await start('master', 'm1');
    await eventually(() => leads('m1'), { what: 'm1 leads' });
    await start('master', 'm2');
    await first.kill();
    await eventually(() => leads('m2'), { what: 'm2 leads', deadlineMs: SOON_MS });
  }, 60_000);

  test("the standby master takes over even if the primary's crash watcher was killed first", async () => {
    const { start, leads } = await members();
    const first = await start('master', 'm1');
    await eventually(() => leads('m1'), { what: 'm1 leads' });
    await start('master', 'm2');
    const watcher = () => first.helpers('crash-watcher').at(0);
    const killed = watcher() as number;
    process.kill(killed, 'SIGKILL');
    await eventually(() => ![undefined, killed].includes(watcher()), { what: 'a new crash watcher starts' });
    await first.kill();
    await eventually(() => leads('m2'), { what: 'm2 leads', deadlineMs: SOON_MS });
  }, 60_000);

  test("a worker's tasks run elsewhere, and only there", async () => {
    const { start, reeve } = await members();
    await start('master', 'm1');
    const first = await start('worker', 'w1', '--commands');
    const directory = temporaryDirectory();
    const line = 'touch begun; until [ -e release ]; do sleep 0.1; done; echo "$REEVE_ATTEMPT" >> ended';
    const task = await reeve.submitCommand(['sh', '-c', line], { cwd: directory });
    await eventually(() => existsSync(join(directory, 'begun')), { what: 'the task starts' });
    await start('worker', 'w2', '--commands');
    await first.kill();
    const moved = async () => (await task.describe()).assignment?.workerId.startsWith('w2');
    await eventually(moved, { what: 'the task is reassigned', deadlineMs: SOON_MS });
    writeFileSync(join(directory, 'release'), '');
    await task.result();
    expect(readFileSync(join(directory, 'ended'), 'utf8')).toBe('2\n');
  }, 60_000);
});
