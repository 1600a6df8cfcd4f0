import { beforeAll, describe, expect, test } from '@jest/globals';
import { type ServiceKind, TEST_SEED } from '@reeve/testkit';
import { barrierDrills } from './barrier-drills.ts';
import type { Drill } from './drill.ts';
import { examine, type Outcome } from './examination.ts';
import { exclusionDrills } from './exclusion-drills.ts';
import { mirrorDrills } from './mirror-drills.ts';
import { partitionDrills } from './partition-drills.ts';
import { TICK_MS } from './party.ts';
import { queueDrills } from './queue-drills.ts';
import { sharedDrills } from './shared-drills.ts';

/** REEVE_STORM_SECONDS sets the duration. REEVE_DRILLS selects the checks whose title contains the given text. */
const { REEVE_STORM_SECONDS = '8', REEVE_DRILLS = '' } = process.env;
const stormMs = Number(REEVE_STORM_SECONDS) * 1_000;
const PARTIES = 5;
/** The maximum time for setup and final checks. */
const OVERHEAD_MS_MAX = 120_000;

/** Defines tests of all recipes under random faults on this kind of service. */
export function describeRecipesUnderFaults(kind: ServiceKind): void {
  const drills = allDrills().filter(({ claim }) => claim.includes(REEVE_DRILLS));

  describe(`on ${kind.name}, under random faults`, () => {
    let outcome: Outcome;

    beforeAll(async () => {
      const service = await kind.start({ tickMs: TICK_MS });
      outcome = await examine({ service, drills, seed: TEST_SEED, stormMs, parties: PARTIES });
      console.info(report(outcome, drills));
    }, stormMs + OVERHEAD_MS_MAX);

    test.each(drills)('$claim', (drill) => {
      expect(drill.violations).toEqual([]);
      expect(drill.deeds).toBeGreaterThan(0);
    });

    test('no znode, watch or listener is leaked', () => {
      expect(outcome.left).toEqual([]);
    });
  });
}

function allDrills(): readonly Drill[] {
  return [
    ...exclusionDrills(),
    ...barrierDrills(),
    ...mirrorDrills(),
    ...partitionDrills(),
    ...queueDrills(),
    ...sharedDrills(),
  ];
}

function report({ deeds, sessions }: Outcome, drills: readonly Drill[]): string {
  const done = drills.map((drill) => `${drill.deeds} times: ${drill.claim}`);
  const isWrong = drills.some(({ violations }) => violations.length > 0);
  const storm = isWrong || REEVE_STORM_SECONDS !== '8' ? deeds : [];
  return [`${deeds.length} deeds of the storm, ${sessions} sessions`, ...done, ...storm].join('\n  ');
}
