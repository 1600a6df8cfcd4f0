import { expect, test } from '@jest/globals';
import type { TaskStatus } from '@reeve/sdk';
import { findRateFaults } from './durable-load.ts';
import { findStepFaults, type StepEffect } from './effects.ts';

const startedAt = (...times: number[]) => times.map((result) => ({ outcome: 'succeeded', result }) as TaskStatus);
const ran = (name: string, worker = 'a', idempotencyKey = name) => ({ taskId: 't', name, worker, idempotencyKey });
const ONCE = [ran('reserve'), ran('charge'), ran('ship')];

test.each([
  ['accepts starts at the rate', startedAt(1_000, 1_500, 2_000), 0],
  ['accepts starts that a stalled worker bunched together', startedAt(9_000, 9_001, 9_002), 0],
  ['reports starts above the rate', startedAt(1_000, 1_500, 1_600), 1],
  ['reports a task that did not succeed', [{ outcome: 'lost' } as TaskStatus], 1],
])('findRateFaults() %s', (_, statuses, count) => {
  expect(findRateFaults(statuses, 1_000)).toHaveLength(count);
});

test.each<[string, StepEffect[], number]>([
  ['accepts one run of each step', ONCE, 0],
  ['accepts a step that an interrupted worker also ran', [...ONCE, ran('charge', 'killed')], 0],
  ['reports a step that ran twice', [...ONCE, ran('charge', 'b')], 1],
  ['reports a step that changed its idempotency key', [...ONCE, ran('charge', 'killed', 'other')], 1],
  ['reports a step that never ran', ONCE.slice(1), 1],
])('findStepFaults() %s', (_, effects, count) => {
  const order = { taskId: 't', names: ONCE.map(({ name }) => name) };
  expect(findStepFaults(order, effects, (worker) => worker === 'killed')).toHaveLength(count);
});
