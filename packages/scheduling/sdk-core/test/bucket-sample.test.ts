import { expect, test } from '@jest/globals';
import type { TaskId } from '@reeve/tasks';
import { type BucketSize, sampleBuckets, thinSample } from '../src/waiting/bucket-sample.ts';

const size = (name: string, asked: number, finished: number): BucketSize => ({ name, asked, finished });
const unfinished = {
  count: ({ asked, finished }: BucketSize) => asked - finished,
  cost: ({ asked }: BucketSize) => asked / 100,
};

test.each<[string, readonly BucketSize[], readonly string[], number]>([
  ['where there is little, all that has any', [size('a', 9, 2), size('b', 50, 50), size('c', 9, 8)], ['a', 'c'], 1],
  [
    'where there is much, as many as may be looked at',
    [size('a', 60, 40), size('b', 40, 20), size('c', 40, 0)],
    ['a', 'b'],
    2,
  ],
  ['where one has more than that, that one', [size('a', 500, 250), size('b', 500, 250)], ['a'], 2],
  ['where there is nothing, none', [size('a', 5, 5)], [], 1],
])('%s', (_, sizes, names, factor) => {
  const sample = sampleBuckets(sizes, unfinished);
  expect([...sample.names]).toEqual(names);
  expect(sample.factor).toBe(factor);
});

test.each([
  ['keeps a complete list', 10_000, 1, 10_000],
  ['keeps most of a nearly complete list', 10_000, 1.25, 8_000],
  ['keeps the minimum of a huge backlog', 39_062, 256, 1_000],
  ['keeps a list below the minimum', 300, 4, 300],
])('thinSample() %s', (_, length, factor, kept) => {
  const taskIds = Array.from({ length }, (_, at) => String(at) as TaskId);
  const sample = thinSample({ taskIds, factor }, 1_000);
  expect(new Set(sample.taskIds).size).toBe(kept);
  expect(sample.taskIds.length * sample.factor).toBeCloseTo(length * factor);
  // A server may list the oldest tasks first.
  expect(sample.taskIds.filter((taskId) => Number(taskId) < length / 2).length / kept).toBeCloseTo(0.5);
});
