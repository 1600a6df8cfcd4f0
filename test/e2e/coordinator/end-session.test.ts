import { expect, test } from '@jest/globals';
import { connect, endSession } from '@reeve/client';
import { atTestEnd, startReeveCoordinator } from '@reeve/testkit';

test("ending a dead process's session deletes its ephemerals at once, and is idempotent", async () => {
  const { address: servers } = await startReeveCoordinator();
  const [dead, witness] = [await connect({ servers, sessionTimeoutMs: 30_000 }), await connect({ servers })];
  atTestEnd(() => void witness.close());
  await dead.create('/here', null, { mode: 'ephemeral' });
  // A live client would reconnect and take its session back.
  dead.detach();
  expect(await witness.exists('/here')).toBeDefined();
  await endSession({ servers }, dead.sessionKey);
  expect(await witness.exists('/here')).toBeUndefined();
  await endSession({ servers }, dead.sessionKey);
});

test('a session cannot be ended with a wrong password', async () => {
  const { address: servers } = await startReeveCoordinator();
  const owner = await connect({ servers, sessionTimeoutMs: 30_000 });
  atTestEnd(() => void owner.close());
  await owner.create('/here', null, { mode: 'ephemeral' });
  await endSession({ servers }, { ...owner.sessionKey, password: '00'.repeat(16) });
  expect(await owner.exists('/here')).toBeDefined();
});
