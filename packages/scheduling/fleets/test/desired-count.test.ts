import { expect, test } from '@jest/globals';
import { type Demand, type FleetState, howMany } from '@reeve/fleets';
import { specOf } from './fake-cluster.ts';

const spec = specOf({ slots: 4, scale: { min: 0, max: 20, clearWithinMs: 60_000 } });
const NOTHING: Demand = { startable: 0, busy: 0, runMs: 2_000 };

test.each<[string, FleetState, Demand, FleetState]>([
  ['as many as clear the backlog in time', { count: 8 }, { startable: 1_200, busy: 8, runMs: 2_000 }, { count: 12 }],
  ['at most twice as many at once', { count: 2 }, { startable: 1_200, busy: 8, runMs: 2_000 }, { count: 4 }],
  ['one for the first task', { count: 0 }, { ...NOTHING, startable: 1 }, { count: 1 }],
  ['no more than the most', { count: 19 }, { startable: 1e6, busy: 76, runMs: 2_000 }, { count: 20 }],
  ['those that are busy', { count: 3 }, { ...NOTHING, busy: 12 }, { count: 3 }],
  [
    'all of them, while they have had less to do for a short time',
    { count: 3 },
    NOTHING,
    { count: 3, lowSince: 500_000 },
  ],
  ['one less after five minutes', { count: 3, lowSince: 200_000 }, NOTHING, { count: 2, lowSince: 200_000 }],
])('a fleet has %s', (_, state, demand, after) => {
  expect(howMany(spec, state, { demand, now: 500_000 })).toEqual(after);
});
