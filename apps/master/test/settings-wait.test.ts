import { afterEach, expect, jest, test } from '@jest/globals';
import { silent } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { ConfigFollower } from '@reeve/configuration';
import { LimitsFollower } from '../src/scheduling/limits-follower.ts';

afterEach(() => {
  jest.useRealTimers();
});

test.each([
  ['arrive', Promise.resolve(), []],
  ['never arrive', new Promise<void>(() => {}), ['settings_outdated']],
])('the wait for settings that %s ends, with a warning only if it timed out', async (_, catchingUp, expected) => {
  jest.useFakeTimers();
  jest.spyOn(ConfigFollower.prototype, 'catchUp').mockReturnValueOnce(catchingUp);
  const events: unknown[] = [];
  const logger = { ...silent, warn: ({ event }: { readonly event?: string }) => void events.push(event) };
  const follower = new LimitsFollower({ client: {} as Coordination, root: '/r', name: 'm', logger, onChange() {} });
  await Promise.all([follower.catchUp(), jest.runAllTimersAsync()]);
  expect(events).toEqual(expected);
});
