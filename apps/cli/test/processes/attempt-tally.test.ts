import { expect, test } from '@jest/globals';
import { AttemptTally } from '../../src/processes/attempt-tally.ts';

const STARTED_AT = 1_000;
const resumption = { queue: 'default', handler: 'order', durable: { isResumed: true, submittedAt: STARTED_AT - 1 } };

test.each([
  ['handler_failed', 1],
  ['step_changed', 1],
  ['payload_invalid', 1],
  ['handler_unknown', 1],
  ['handler_not_durable', 1],
  ['suspended', 0],
  ['deferred', 0],
  ['worker_stopped', 0],
])('AttemptTally counts a resumption that ends with %s as %d failures', (error, failed) => {
  const tally = new AttemptTally(STARTED_AT);
  tally.count({ ...resumption, result: 'failed', error });
  const durable = failed === 0 ? [] : [{ handler: 'order', isInherited: true, succeeded: 0, failed }];
  expect(tally.summary).toEqual({ succeeded: 0, failed, durable });
});

test('AttemptTally separates new tasks from inherited ones, and ignores workflows', () => {
  const tally = new AttemptTally(STARTED_AT);
  tally.count({ ...resumption, result: 'succeeded', durable: { isResumed: true, submittedAt: STARTED_AT } });
  tally.count({ queue: 'default', handler: 'resize', result: 'succeeded' });
  tally.count({ ...resumption, handler: 'workflow:nightly', result: 'failed', error: 'step_failed' });
  expect(tally.summary).toEqual({ succeeded: 2, failed: 0, durable: [{ handler: 'order', succeeded: 1, failed: 0 }] });
});
