import { expect, test } from '@jest/globals';
import { CallHistory } from '../src/durable/call-history.ts';

test('CallHistory finds a clean-up step after a wait that comes too late to have a stack trace', () => {
  const history = new CallHistory();
  const error = new Error('declined');
  for (let calls = 0; calls < 2_000; calls += 1) history.begin();
  history.end(history.begin({ step: 'charge' }), { error });
  const wait = history.begin();
  history.end(wait);
  history.end(history.begin({ step: 'release' }));
  history.endHandler();
  expect(wait.trace).toBeUndefined();
  expect(history.findRoles({ thrown: { error }, hasEffect: () => true }).cleanUp).toEqual(['release']);
});
