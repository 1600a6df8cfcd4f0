import { expect, test } from '@jest/globals';
import type { SubmitOptions } from '@reeve/sdk-core/options/submit-options';
import { buildOptionSchemas } from '@reeve/sdk-core/options/task-options';
import { buildSpec } from '@reeve/sdk-core/submit/task-request';
import * as z from 'zod';
import { buildSchedule } from '../src/schedules/schedule-request.ts';

const NOW = 1_800_000_000_000;
const specOf = (options: SubmitOptions) => buildSpec({ handler: 'a', ...options }, NOW);
const schema = z.strictObject(buildOptionSchemas(z));

test.each<[object, SubmitOptions]>([
  [{ delay: 1000 / 3 }, { delayMs: 334 }],
  [{ delayMs: 1000 / 3 }, { delayMs: 334 }],
  [{ runAt: NOW + 0.5 }, { runAt: NOW + 1 }],
  [{ delay: -5 }, { delay: 0 }],
  [{ delay: '-5s' }, { delay: 0 }],
  [{ delayMs: -0.5 }, { delay: 0 }],
  [{ timeout: 0.2 }, { timeoutMs: 1 }],
  [{ fairnessKey: 42 }, { fairnessKey: '42' }],
  [{ needs: { gpu: 0 } }, { needs: {} }],
  [{ needs: { gpu: 0, cpu: '500m' } }, { needs: { cpu: 0.5 } }],
])('buildSpec() reads %j as %j, also from files and HTTP', (given, meant) => {
  expect(specOf(schema.parse(given))).toEqual(specOf(meant));
});

test.each<object>([
  { delay: Number.NaN },
  { delay: Number.NEGATIVE_INFINITY },
  { timeout: -0.5 },
  { timeoutMs: -0.5 },
  { fairnessKey: Number.NaN },
  { fairnessKey: 2 ** 53 },
])('buildSpec() rejects %p', (options) => {
  expect(() => specOf(options)).toThrow(expect.objectContaining({ code: 'invalid_task' }));
});

test('buildSchedule() accepts an interval and a phase of several days', async () => {
  const schedule = await buildSchedule('weekly', { every: '7d', phase: '4d', task: { handler: 'a' } });
  expect(schedule).toMatchObject({ everyMs: 604_800_000, phaseMs: 345_600_000 });
});
