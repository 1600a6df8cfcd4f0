import { describe, expect, test } from '@jest/globals';
import type { FleetSpec, StoredFleet, StoredHost } from '@reeve/fleets';
import { rolloutProgress } from '../src/fleets/follow-rollout.ts';

const NOW = 1_700_000_000_000;
const HOUR_MS = 3_600_000;

const spec = { per: 'host', count: 2, hosts: {}, labels: {}, env: {}, secrets: {} } as unknown as FleetSpec;
const fleet = {
  name: 'images',
  record: { revisions: [{ revision: 1, at: NOW, spec }] },
  state: {},
} as unknown as StoredFleet;

function hostWith(drain?: StoredHost['drain']): StoredHost {
  const agent = { labels: {}, memoryMb: 0, workers: [] } as unknown as NonNullable<StoredHost['agent']>;
  return { host: 'h7', agent, ...(drain && { drain }) };
}

describe('how many workers a fleet with two on each host wants', () => {
  test.each([
    { host: 'takes workers', drain: undefined, wanted: 2 },
    { host: 'is drained for good', drain: { since: NOW }, wanted: 0 },
    { host: 'is drained for another hour', drain: { since: NOW, until: NOW + HOUR_MS }, wanted: 0 },
    { host: 'was drained for an hour that is over', drain: { since: NOW - HOUR_MS, until: NOW }, wanted: 2 },
  ])('of a host that $host: $wanted', ({ drain, wanted }) => {
    expect(rolloutProgress(fleet, [hostWith(drain)], NOW).wanted).toBe(wanted);
  });
});
