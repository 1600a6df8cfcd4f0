import { expect, test } from '@jest/globals';
import { connect } from '@reeve/client';
import { encodeRecord } from '@reeve/fleets';
import { encodeWorker, Layout } from '@reeve/tasks';
import { atTestEnd, startReeveCoordinator } from '@reeve/testkit';
import { workerOf } from '../../tasks/test/fixtures.ts';
import { MembershipReader } from '../src/waiting/membership-reader.ts';

test('a retired fleet worker is listed as draining', async () => {
  const { address } = await startReeveCoordinator();
  const client = await connect({ servers: address });
  atTestEnd(() => client.close());
  const layout = new Layout('/retired');
  for (const path of [layout.root, layout.workers, `${layout.root}/host-plans`]) await client.create(path, null);
  const plan = { workers: [], specs: {}, retired: [{ name: 'f-1-1', fleet: 'f', revision: 1 }] };
  await client.create(`${layout.root}/host-plans/h1`, encodeRecord('host plan', plan));
  const record = encodeWorker(workerOf({ phase: 'accepting' }));
  for (const name of ['f-1-1', 'f-2-1']) await client.create(layout.worker(`${name}-0123456789`), record);

  const workers = await new MembershipReader(client, layout, {}).workers();

  expect(workers.map((worker) => worker.record?.phase)).toEqual(['draining', 'accepting']);
});
