import { expect, test } from '@jest/globals';
import { type Demand, desiredCount, type FleetState } from '@reeve/fleets';
import { fleetSpec } from './fake-cluster.ts';

const spec = fleetSpec({ slots: 4, scale: { min: 0, max: 20, clearWithinMs: 60_000 } });
const NOTHING: Demand = { startable: 0, busy: 0, runMs: 2_000 };

test.each<[string, FleetState, Demand, FleetState]>([
  ['scales up to clear the backlog in time', { count: 8 }, { startable: 1_200, busy: 8, runMs: 2_000 }, { count: 12 }],
  ['at most doubles in one step', { count: 2 }, { startable: 1_200, busy: 8, runMs: 2_000 }, { count: 4 }],
  ['scales from zero for the first task', { count: 0 }, { ...NOTHING, startable: 1 }, { count: 1 }],
  ['stops at the maximum', { count: 19 }, { startable: 1e6, busy: 76, runMs: 2_000 }, { count: 20 }],
  ['keeps busy workers', { count: 3 }, { ...NOTHING, busy: 12 }, { count: 3 }],
  ['does not scale down right after load drops', { count: 3 }, NOTHING, { count: 3, lowSince: 500_000 }],
  [
    'removes one worker after five minutes of low load',
    { count: 3, lowSince: 200_000 },
    NOTHING,
    { count: 2, lowSince: 200_000 },
  ],
])('desiredCount() %s', (_, state, demand, after) => {
  expect(desiredCount(spec, state, { demand, now: 500_000 })).toEqual(after);
});
