import { expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { connect } from '@reeve/client';
import { atTestEnd, eventually, startReeveCoordinator } from '@reeve/testkit';
import { runWorker } from '../src/index.ts';

test('a worker that gave up during a restart of the coordinator ends its old session before it registers again', async () => {
  const coordinator = await startReeveCoordinator();
  const lost = deferred();
  const worker = await runWorker({
    connect: coordinator.address,
    handlers: { probe: () => {} },
    signals: [],
    sessionTimeoutMs: 5_000,
    onError: (_, { event }) => event === 'worker_session_lost' && lost.resolve(),
  });
  atTestEnd(() => worker.stop());
  const first = worker.workerId;
  await coordinator.kill();
  await lost.promise;
  await coordinator.start();
  const client = await connect({ servers: coordinator.address });
  atTestEnd(() => client.close());
  await eventually(() => worker.workerId !== first && worker.report().state === 'working', { what: 'it is back' });
  expect(await client.getChildren('/reeve/workers')).not.toContain(first);
});
