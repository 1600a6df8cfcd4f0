import { expect, test } from '@jest/globals';
import { fleetSpec } from '../../../packages/scheduling/fleets/test/fake-cluster.ts';
import { FakeTree } from '../../../packages/scheduling/scheduler/test/fake-tree.ts';
import { idOf } from '../../../packages/scheduling/tasks/test/fixtures.ts';
import { DemandMeter } from '../src/controllers/fleets/demand-meter.ts';

test('DemandMeter counts a task by its share of a worker, and not at all if it cannot fit', () => {
  const tree = new FakeTree();
  const spec = fleetSpec({ slots: 8, resources: { cpu: 16 } });
  tree.worker('w', { slots: 8, fleet: 'f', resources: { cpu: 16 } });
  const needs = [{ cpu: 9 }, { cpu: 9 }, { cpu: 8 }, { cpu: 17 }, { gpu: 1 }];
  for (const [at, one] of needs.entries()) tree.submit(idOf(at + 1), { needs: one as never });
  expect(tree.plan(0)).toEqual({ w: [idOf(1)] });
  tree.assign(idOf(1), 'w');
  const meter = new DemandMeter(tree.state);
  expect(meter.of({ name: 'f', spec, agents: [] }, 0)).toMatchObject({ busy: 8, startable: 8 + 4 });
  expect(meter.startable({ spec: fleetSpec(), agents: [] })).toBe(0);
});
