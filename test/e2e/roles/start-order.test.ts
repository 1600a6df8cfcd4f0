import { expect, test } from '@jest/globals';
import { startProcess, startReeveCoordinator, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';
import { authOf } from './stage.ts';

test('under roles, a worker and an agent that start before the first master wait for it', async () => {
  const { address } = await startReeveCoordinator({ tickMs: 500 });
  const as = (role: string) => ({ env: { REEVE_CONNECT: address, REEVE_AUTH: authOf(role) } });
  const operate = async (...words: readonly string[]) =>
    expect(await new TestProcess(reeve(...words), as('operator')).exited).toMatchObject({ code: 0 });
  for (const role of ['operator', 'master', 'worker']) await operate('access', 'grant', role, authOf(role));
  await operate('access', 'apply');

  const worker = new TestProcess(reeve('worker', '--commands'), as('worker'));
  const agent = new TestProcess(reeve('agent', '--data-dir', temporaryDirectory()), as('worker'));
  await worker.line(/Start a master first/);
  expect((await agent.line(/.*Cannot register this host.*/))[0]).toContain('Start a master first');
  await startProcess(reeve('master'), { ...as('master'), ready: /primary/ });
  await operate('submit', '--wait', '--', 'true');
  await agent.line(/Agent registered/);
}, 180_000);
