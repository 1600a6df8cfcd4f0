import { afterEach, expect, jest, test } from '@jest/globals';
import { SLOW_STEP_MS, SlowSteps } from '../src/journal/slow-steps.ts';

afterEach(() => void jest.useRealTimers());

test('SlowSteps reports nothing for a fast step, and the ten oldest slow ones until they end', () => {
  jest.useFakeTimers();
  const reports: string[] = [];
  const slow = new SlowSteps((steps) => reports.push(steps.map(({ name }) => name).join('')));
  const endFast = slow.watch({ name: 'fast', startedAt: 0 });
  jest.advanceTimersByTime(SLOW_STEP_MS - 1);
  endFast();
  jest.advanceTimersByTime(SLOW_STEP_MS);
  expect(reports).toEqual([]);
  const ends = [...'abcdefghijk'].map((name) => slow.watch({ name, startedAt: 0 }));
  jest.advanceTimersByTime(SLOW_STEP_MS);
  for (const end of ends) end();
  expect([reports[9], reports[10], reports.at(-1)]).toEqual(['abcdefghij', 'bcdefghijk', '']);
});
