import { expect, test } from '@jest/globals';
import { describeWatch } from '../src/fleets/describe-watch.ts';

test.each([
  [{}, 'resumptions of durable tasks from before the deployment'],
  [{ watchMs: 60_000 }, 'all attempts'],
])('describeWatch() with %j names %s', (roll, attempts) => {
  expect(describeWatch(roll)).toBe(`failuresMax still applies to ${attempts}`);
});
