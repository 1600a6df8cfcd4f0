import { expect, test } from '@jest/globals';
import { findDrain } from '../src/index.ts';

const drain = { since: 0 };

test.each([
  ['has left the plan', [], drain],
  ['is planned', ['f-1-1'], undefined],
])('findDrain() of a worker that %s, and whose agent is not named after its machine', (_, planned, expected) => {
  const drained = new Map([['h3', { drain, planned: new Set(planned) }]]);
  const worker = { workerId: 'f-1-1-0123456789', host: 'ip-10-0-0-3', labels: { 'reeve.host': 'h3' } };
  expect(findDrain(drained, worker, 0)).toBe(expected);
});
