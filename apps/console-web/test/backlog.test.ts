import { expect, test } from '@jest/globals';
import { describeBacklog } from '../src/data/backlog.ts';

const NOW = 1_000_000;
const QUEUE = {
  ...{ queue: 'mail', waiting: 30, ready: 30, delayed: 0, running: 2, workers: 1, readySince: NOW - 3_000 },
  ...{ submittedPerSecond: 0, succeededPerSecond: 0, failedPerSecond: 0 },
};
const draining = { code: 'workers_draining', message: '', tasks: 30 };

test.each([
  ['Draining', {}],
  ['Stalled', { running: 0 }],
  ['Stalled', { readySince: NOW - 90_000 }],
  ['No workers', { workers: 0, submittedPerSecond: 2, succeededPerSecond: 2 }],
  ['No workers', { workers: 0, submittedPerSecond: 2, succeededPerSecond: 1 }],
  ['Workers draining', { reasons: [draining], succeededPerSecond: 2 }],
  ['Steady', { submittedPerSecond: 2, succeededPerSecond: 2 }],
  ['Grew by 60 in 1 min', { submittedPerSecond: 2, succeededPerSecond: 1 }],
  ['Clears in 15 s', { succeededPerSecond: 1, failedPerSecond: 1 }],
  ['No backlog', { ready: 0 }],
])('describeBacklog() reports "%s" for %j', (word, change) => {
  expect(describeBacklog({ ...QUEUE, ...change }, NOW).word).toBe(word);
});
