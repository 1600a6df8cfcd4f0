import { expect, test } from '@jest/globals';
import { startProcess, startReeveCoordinator, TestProcess } from '@reeve/testkit';
import { reeve } from '../fleet.ts';
import { authOf } from './stage.ts';

test('under roles, a worker that starts before the first master waits for it', async () => {
  const { address } = await startReeveCoordinator({ tickMs: 500 });
  const as = (role: string) => ({ env: { REEVE_CONNECT: address, REEVE_AUTH: authOf(role) } });
  const operate = async (...words: readonly string[]) =>
    expect(await new TestProcess(reeve(...words), as('operator')).exited).toMatchObject({ code: 0 });
  for (const role of ['operator', 'master', 'worker']) await operate('access', 'grant', role, authOf(role));
  await operate('access', 'apply');

  const worker = new TestProcess(reeve('worker', '--commands'), as('worker'));
  await worker.line(/Start a master first/);
  await startProcess(reeve('master'), { ...as('master'), ready: /primary/ });
  await operate('submit', '--wait', '--', 'true');
}, 180_000);
