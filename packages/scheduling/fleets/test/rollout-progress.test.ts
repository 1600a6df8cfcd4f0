import { describe, expect, test } from '@jest/globals';
import { type AgentRecord, type FleetSpec, type HostDrain, rolloutProgress } from '../src/index.ts';

const NOW = 1_700_000_000_000;
const HOUR_MS = 3_600_000;

const spec = { per: 'host', count: 2, hosts: {}, labels: {}, env: {}, secrets: {} } as unknown as FleetSpec;
const fleet = {
  name: 'images',
  record: { revisions: [{ revision: 1, at: NOW, author: 'ada', spec }] },
  state: {},
};

function hostWith(drain?: HostDrain) {
  const agent = { labels: {}, memoryMb: 0, workers: [] } as unknown as AgentRecord;
  return { host: 'h1', agent, ...(drain && { drain }) };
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

  test('counts the workers of a host whose agent is offline', () => {
    const next = { revision: 2, at: NOW, author: 'ada', spec: { ...spec, release: 'next' } };
    const record = { revisions: [...fleet.record.revisions, next] };
    const offlineWorkers = [1, 2].map((revision) => ({
      name: `images-${revision}-1`,
      fleet: 'images',
      revision,
      phase: 'healthy' as const,
    }));
    const hosts = [{ host: 'h1', offlineWorkers }];
    expect(rolloutProgress({ ...fleet, record }, hosts, NOW)).toEqual({ healthy: 1, wanted: 1, old: 1 });
  });
});
