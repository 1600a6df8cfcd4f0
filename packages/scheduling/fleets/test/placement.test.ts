import { expect, test } from '@jest/globals';
import { type AgentRecord, workerLabels, workerOffers } from '@reeve/fleets';
import { fleetSpec } from './fake-cluster.ts';

const hostIn = (zone: string): AgentRecord => ({
  host: `h-${zone}`,
  pid: 1,
  startedAt: 0,
  address: '',
  labels: { zone, owner: 'host' },
  memoryMb: 0,
  platform: '',
  node: '',
  workers: [],
});

test("workerOffers() combines the fleet's labels and memory with the labels of matching hosts", () => {
  const spec = fleetSpec({ labels: { owner: 'fleet' }, hosts: { zone: ['a'] }, memoryMb: 512 });
  expect(workerOffers(spec, [hostIn('a'), hostIn('b')])).toEqual([
    { labels: { owner: 'fleet', release: 'good' }, memoryMb: 512 },
    { labels: { owner: 'fleet', release: 'good', zone: 'a' }, memoryMb: 512 },
  ]);
});

test('workerLabels() adds a release label unless the fleet sets one', () => {
  const release = '4f2a91bc01de'.padEnd(64, '0');
  expect(workerLabels(fleetSpec({ release }), hostIn('a'))).toEqual({
    zone: 'a',
    owner: 'host',
    release: '4f2a91bc01de',
  });
  expect(workerLabels(fleetSpec({ release, labels: { release: 'v7' } }), hostIn('a'))).toMatchObject({ release: 'v7' });
});

test('workerOffers() selects a host by its name, without a label', () => {
  const offers = workerOffers(fleetSpec({ hosts: { host: ['h-b'] } }), [hostIn('a'), hostIn('b')]);
  expect(offers.flatMap(({ labels }) => labels?.zone ?? [])).toEqual(['b']);
});
