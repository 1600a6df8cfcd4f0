import { expect, test } from '@jest/globals';
import { eventually, eventuallyPasses } from '@reeve/testkit';

test('eventually() returns the first truthy value', async () => {
  let polls = 0;
  expect(await eventually(() => (++polls < 3 ? undefined : 'done'), { what: 'the third poll succeeds' })).toBe('done');
});

test('eventually() reports the expected event and the last error on timeout', async () => {
  const never = () => {
    throw new RangeError('still off by one');
  };
  await expect(eventually(never, { what: 'the count is right', deadlineMs: 1 })).rejects.toMatchObject({
    code: 'did_not_happen',
    message: 'did not happen within 1 ms: the count is right (still off by one)',
  });
});

test('eventuallyPasses() repeats an assertion, and rejects with its error on timeout', async () => {
  let polls = 0;
  await eventuallyPasses(() => expect(++polls).toBe(3));
  expect(polls).toBe(3);
  await expect(eventuallyPasses(() => expect(polls).toBe(4), 1)).rejects.toHaveProperty('matcherResult.actual', 3);
});
