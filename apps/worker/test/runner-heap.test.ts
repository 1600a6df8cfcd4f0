import { expect, test } from '@jest/globals';
import { chooseHeapMb } from '../src/executors/runner-heap.ts';

const GIB = 2 ** 30;
const SOFT_LIMIT = { memoryMaxMb: undefined, limitBytes: 2 * GIB, constrainedBytes: GIB / 8, nodeOptions: undefined };

test.each([
  ['half of the hard limit under a soft limit', {}, 1024],
  ['at most what Node.js gives a large machine', { limitBytes: 64 * GIB }, 4096],
  ['the value of --memory', { memoryMaxMb: 100 }, 100],
  ['nothing if NODE_OPTIONS sets the heap', { nodeOptions: '--max_old_space_size=300' }, undefined],
  ['nothing if Node.js knows the limit', { constrainedBytes: 2 * GIB }, undefined],
  ['nothing without a cgroup', { constrainedBytes: 0 }, undefined],
  ['nothing in an unlimited cgroup', { constrainedBytes: 2 ** 64 }, undefined],
])('chooseHeapMb() returns %s', (_, facts, expected) => {
  expect(chooseHeapMb({ ...SOFT_LIMIT, ...facts })).toBe(expected);
});
