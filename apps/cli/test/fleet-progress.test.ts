import { describe, expect, test } from '@jest/globals';
import type { FleetSpec } from '@reeve/fleets';
import type { StoredFleet, StoredHost } from '@reeve/task-store/fleets';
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

describe('rolloutProgress() of a fleet with two workers per host', () => {
  test.each([
    { host: 'is active', drain: undefined, wanted: 2 },
    { host: 'is drained indefinitely', drain: { since: NOW }, wanted: 0 },
    { host: 'is drained for another hour', drain: { since: NOW, until: NOW + HOUR_MS }, wanted: 0 },
    { host: 'has an expired drain', drain: { since: NOW - HOUR_MS, until: NOW }, wanted: 2 },
  ])('wants $wanted on a host that $host', ({ drain, wanted }) => {
    expect(rolloutProgress(fleet, [hostWith(drain)], NOW).wanted).toBe(wanted);
  });
});
