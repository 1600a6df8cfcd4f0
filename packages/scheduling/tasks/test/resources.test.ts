import { describe, expect, test } from '@jest/globals';
import {
  DevicePool,
  explainWaiting,
  NEEDS_MAX,
  parseGivenResources,
  parseOffer,
  parseResources,
  ResourceBudget,
  toGivenResources,
} from '@reeve/tasks';
import { specOf, workerOf } from './fixtures.ts';

describe('parseResources()', () => {
  test('reads numbers, numerals and sizes, and sorts the names', () => {
    const parsed = parseResources({ memory: '1.5 GiB', gpu: '1', disk: '512m', cpu: 0.25 }, NEEDS_MAX);
    expect(JSON.stringify(parsed)).toBe('{"value":{"cpu":0.25,"disk":512,"gpu":1,"memory":1536}}');
  });

  test.each(['300m', '.3', 3 * 0.1])('reads the cpu %j as 0.3', (cpu) => {
    expect(parseResources({ cpu }, NEEDS_MAX)).toEqual({ value: { cpu: 0.3 } });
  });

  test.each<[unknown]>([
    ...[-1, 0.0001, Number.NaN, '', 'many', '500M', '1,5', null, true, 1e10].map((cpu): [unknown] => [{ cpu }]),
    [{ gpu: '500m' }],
    [{ tokens: '2000k' }],
    [{ CPU: 1 }],
    [{ '': 1 }],
    [['cpu=1']],
    ['cpu=1'],
    [null],
    [new Map([['cpu', 1]])],
    [Object.fromEntries([...'abcdefghi'].map((name) => [name, 1]))],
  ])('rejects %j', (given) => {
    expect(parseResources(given, NEEDS_MAX)).toHaveProperty('problem');
  });
});

describe('parseGivenResources()', () => {
  test.each([16, '16', ' 0.5 ', 255])('rejects the memory %j, which lacks a unit', (memory) => {
    expect(parseGivenResources({ memory }, NEEDS_MAX)).toEqual({ problem: expect.stringMatching(/Write [\d.]+G/) });
  });

  test('rejects a memory in bytes without a unit', () => {
    expect(parseGivenResources({ memory: 2 ** 29 }, NEEDS_MAX)).toEqual({
      problem: expect.stringContaining('536870912B'),
    });
  });

  test.each([
    [0, 0],
    ['64T', 2 ** 26],
    ['16M', 16],
    ['16G', 16_384],
    [256, 256],
  ])('accepts the memory %j, also after a round trip', (memory, mebibytes) => {
    const value = { cpu: 16, memory: mebibytes };
    expect(parseGivenResources({ cpu: 16, memory }, NEEDS_MAX)).toEqual({ value });
    expect(parseGivenResources(toGivenResources(value), NEEDS_MAX)).toEqual({ value });
  });
});

describe('parseOffer()', () => {
  test('counts devices as a resource', () => {
    const value = { resources: { cpu: 4, gpu: 2 }, devices: { gpu: ['0', 'GPU-8f6d'] } };
    expect(parseOffer({ cpu: 4, fpga: 0 }, { gpu: [0, 'GPU-8f6d'] })).toEqual({ value });
  });

  test.each([[[0, '0']], [[]], [['']], [['0,1']], [2], [[0, 1, 2]]])('rejects the devices %j beside gpu=2', (gpu) => {
    expect(parseOffer({ gpu: 2 }, { gpu })).toHaveProperty('problem');
  });
});

test('ResourceBudget adds fractions exactly, and charges whole devices', () => {
  const offer = { resources: { cpu: 0.3, gpu: 1 }, devices: { gpu: ['0'] } };
  const budget = new ResourceBudget(offer, [{ cpu: 0.1, gpu: 0.5 }, { cpu: 0.1 }]);
  const needs = [{ cpu: 0.1 }, { cpu: 0.101 }, { gpu: 0.5 }, { constructor: 1 }] as const;
  expect(needs.map((one) => budget.fits(one as never))).toEqual([true, false, false, false]);
});

test('DevicePool gives each device to one holder, and takes nothing for needs that it cannot meet', () => {
  const pool = new DevicePool<string>({ gpu: ['0', '1', '2'], fpga: ['x'] });
  expect(pool.acquire('a', { gpu: 1, fpga: 1, cpu: 9 })).toEqual({ gpu: ['0'], fpga: ['x'] });
  expect(pool.acquire('b', { gpu: 1, fpga: 1 })).toBeUndefined();
  expect([pool.acquire('c', { gpu: 2 }), pool.acquire('c', { gpu: 2 })]).toEqual(Array(2).fill({ gpu: ['1', '2'] }));
  pool.release('a');
  expect(pool.acquire('b', { gpu: 1, fpga: 1 })).toEqual({ gpu: ['0'], fpga: ['x'] });
});

describe('explainWaiting() for a task with needs', () => {
  const workers = [
    { record: workerOf({ slots: 9, resources: { cpu: 8, memory: 1_024 } }), assigned: 1, held: [{ cpu: 6 }] },
    { record: workerOf({ slots: 9, resources: { cpu: 2, memory: 8_192 } }), assigned: 0 },
  ];

  test.each<[Record<string, number>, string, string]>([
    [{ gpu: 1 }, 'resources_not_offered', '--resource'],
    [{ cpu: 16, memory: 512 }, 'resources_not_offered', 'the most is cpu=8'],
    [{ cpu: 4, memory: 2_048 }, 'resources_not_offered', 'cpu=4, memory=2G together'],
    [{ cpu: 4, memory: 512 }, 'resources_busy', 'has cpu=4 free'],
    [{ cpu: 2 }, 'next_in_line', 'reserved'],
  ])('explains %j as %s', (needs, code, words) => {
    expect(explainWaiting({ spec: specOf({ needs }) }, workers, 0)).toEqual({
      code,
      message: expect.stringContaining(words),
    });
  });
});
