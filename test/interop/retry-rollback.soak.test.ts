import { join } from 'node:path';
import { beforeAll, expect, jest, test } from '@jest/globals';
import { connect } from '@reeve/sdk';
import {
  atTestEnd,
  buildOfCommit,
  eventuallyPasses,
  type ReeveBuild,
  startReeveCoordinator,
  temporaryDirectory,
} from '@reeve/testkit';
import { Member } from '../e2e/fleet.ts';

jest.setTimeout(600_000);

/** Only detects a hang. The first run on a machine installs and compiles the release, beside other soak tests. */
const BUILD_DEADLINE_MS = 3_600_000;

let released: ReeveBuild;

beforeAll(async () => {
  released = await buildOfCommit('2a66ed6a');
}, BUILD_DEADLINE_MS);

async function start(role: Member['role'], address: string, build?: ReeveBuild): Promise<Member> {
  const member = new Member(role, role, ['--connect', address, ...(role === 'worker' ? ['--commands'] : [])]);
  member.start(build);
  atTestEnd(() => member.stop());
  await member.ready();
  return member;
}

type Roles = readonly Member['role'][];

async function startCluster() {
  const { address } = await startReeveCoordinator();
  const members = { master: await start('master', address), worker: await start('worker', address) };
  const reeve = await connect({ connect: address });
  atTestEnd(() => reeve.close());
  const stop = async (roles: Roles) => {
    for (const role of roles) await members[role].stop();
  };
  const restart = async (roles: Roles, build?: ReeveBuild) => {
    for (const role of roles) members[role] = await start(role, address, build);
  };
  const count = { argv: ['sh', '-c', 'echo >> "$0"; grep -c "" "$0"', join(temporaryDirectory(), 'runs')] };
  return { reeve, stop, restart, count };
}

test.each<[string, Roles, boolean]>([
  ['the workers during', ['worker'], true],
  ['the workers and masters during', ['worker', 'master'], true],
  ['the workers before', ['worker'], false],
])('after a rollback of %s a retry from a step, it never uses the earlier result', async (_, roles, isBegun) => {
  const { reeve, stop, restart, count } = await startCluster();
  const steps = { count: { task: count }, approve: { after: 'count', signal: 'go' } };
  const run = await reeve.workflows.submit('counted', { steps, result: { $from: 'count.stdout' } });
  const task = reeve.task(run.taskId);
  const awaitApproval = () =>
    eventuallyPasses(async () => {
      const { steps: now } = await reeve.workflows.get(run.taskId);
      expect(now).toMatchObject([{ state: 'succeeded' }, { state: 'waiting' }]);
    }, 90_000);
  await awaitApproval();
  await task.sendSignal('go');
  expect(Number(await task.result())).toBe(1);

  if (!isBegun) await stop(roles);
  await reeve.workflows.retry(run.taskId, { from: 'count' });
  if (isBegun) {
    await awaitApproval();
    await stop(roles);
  }
  await task.sendSignal('go');
  await restart(roles, released);
  await expect(task.result()).rejects.toThrow(/step count: A worker older than version 1\.3/);

  await stop(roles);
  await restart(roles);
  await reeve.workflows.retry(run.taskId);
  await task.sendSignal('go');
  expect(Number(await task.result())).toBe(2);
});

test('after a rollback, a sharded task that is retried from its step runs its parts again', async () => {
  const { reeve, stop, restart, count } = await startCluster();
  const sharded = await reeve.submitCommand(count.argv, { shards: 1 });
  expect(await sharded.result()).toMatchObject([{ stdout: '1\n' }]);

  await stop(['worker']);
  await reeve.workflows.retry(sharded.taskId, { from: 'shards' });
  await stop(['master']);
  await restart(['master', 'worker'], released);
  expect(await sharded.result()).toMatchObject([{ stdout: '2\n' }]);
});
