import { expect, test } from '@jest/globals';
import { findDrain } from '../src/index.ts';

test('findDrain() finds the drain of a worker whose agent is not named after its machine, until it expires', () => {
  const drain = { since: 0, until: 10 };
  const worker = { host: 'ip-10-0-0-3', labels: { 'reeve.host': 'h3' } };
  expect([9, 10].map((now) => findDrain(new Map([['h3', drain]]), worker, now))).toEqual([drain, undefined]);
});
