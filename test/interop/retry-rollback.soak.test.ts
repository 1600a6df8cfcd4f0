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

test.each([
  ['the workers', ['worker']],
  ['the workers and masters', ['worker', 'master']],
] as const)('after a rollback of %s, a retry from a step never uses its earlier result', async (_, roles) => {
  const { address } = await startReeveCoordinator();
  const members = { master: await start('master', address), worker: await start('worker', address) };
  const reeve = await connect({ connect: address });
  atTestEnd(() => reeve.close());
  const log = join(temporaryDirectory(), 'runs');
  const steps = {
    count: { task: { argv: ['sh', '-c', 'echo >> "$0"; grep -c "" "$0"', log] } },
    approve: { after: 'count', signal: 'go' },
  };
  const run = await reeve.workflows.submit('counted', { steps, result: { $from: 'count.stdout' } });
  const task = reeve.task(run.taskId);
  const awaitApproval = () =>
    eventuallyPasses(async () => {
      const { steps: now } = await reeve.workflows.get(run.taskId);
      expect(now).toMatchObject([{ state: 'succeeded' }, { state: 'waiting' }]);
    }, 90_000);
  const approve = async () => {
    await awaitApproval();
    await task.sendSignal('go');
    return Number(await task.result());
  };
  expect(await approve()).toBe(1);

  await reeve.workflows.retry(run.taskId, { from: 'count' });
  await awaitApproval();
  for (const role of roles) await members[role].stop();
  for (const role of roles) members[role] = await start(role, address, released);
  await task.sendSignal('go');
  await expect(task.result()).rejects.toThrow(/step count: A worker older than version 1\.3/);

  for (const role of roles) await members[role].stop();
  for (const role of roles) await start(role, address);
  await reeve.workflows.retry(run.taskId);
  await task.sendSignal('go');
  expect(Number(await task.result())).toBe(2);
});
