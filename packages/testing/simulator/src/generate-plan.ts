import { ZAB_DEFAULTS } from '@reeve/zab';
import { generateFaults } from './faults.ts';
import type { Plan, Setup } from './plan.ts';
import { SeededRandom } from './seeded-random.ts';
import { workload } from './workload.ts';

/** Values to use instead of those drawn from the seed. */
export interface PlanOverrides {
  readonly members?: number | undefined;
  readonly minutes?: number | undefined;
}

const MINUTE_MS = 60_000;

/** Generates the plan of a seed. */
export function generatePlan(seed: number, { members, minutes }: PlanOverrides = {}): Plan {
  const random = new SeededRandom(seed, 'setup');
  const participants = random.pick([3, 3, 3, 5]);
  const observers = random.pick([0, 0, 1]);
  const setup: Setup = {
    seed,
    participants: members ?? participants,
    observers: members === undefined ? observers : 0,
    clients: random.integer(2, 4),
    lastsMs: minutes === undefined ? random.integer(5_000, 30_000) : minutes * MINUTE_MS,
    syncMs: random.pick([1, 3, 10]),
    recentEntriesMax: random.pick([3, 30, 1_000]),
    learnerBacklogBytesMax: random.pick([4_000, 1_000_000]),
    counterRollAt: random.pick([30, ZAB_DEFAULTS.counterRollAt]),
  };
  const steps = [...workload(setup), ...generateFaults(setup)].sort((a, b) => a.atMs - b.atMs);
  return { setup, steps };
}
