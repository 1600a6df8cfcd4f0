import { expect, test } from '@jest/globals';
import { SUBMITS_IN_FLIGHT_MAX, SubmitWindow } from '../src/children/submit-window.ts';

test('SubmitWindow holds back submits beyond its limit, and starts them in order', async () => {
  const window = new SubmitWindow();
  const numbers = Array.from({ length: 3 * SUBMITS_IN_FLIGHT_MAX }, (_, n) => n);
  const started: number[] = [];
  const answers = numbers.map((n) => window.run(async () => started.push(n) - 1));
  expect(started).toHaveLength(SUBMITS_IN_FLIGHT_MAX);
  expect(await Promise.all(answers)).toEqual(numbers);
});
