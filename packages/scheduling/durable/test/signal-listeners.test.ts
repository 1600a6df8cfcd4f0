import { expect, test } from '@jest/globals';
import { SignalListeners } from '../src/calls/signal-listeners.ts';

test('SignalListeners leaves a signal to a later wait, until that wait has ended', () => {
  const listeners = new SignalListeners();
  const earlier = { name: 'earlier', signals: ['yes', 'no'], since: 0, interest: undefined };
  const later = { name: 'later', signals: ['yes'], since: 1, interest: undefined };
  for (const listener of [earlier, later]) listeners.add(listener);
  const { accepts, changed } = listeners.watch(earlier);
  expect([accepts, changed.aborted]).toEqual([['no'], false]);
  listeners.remove(later);
  expect([listeners.has('later'), changed.aborted]).toEqual([false, true]);
  expect(listeners.watch(earlier).accepts).toEqual(['yes', 'no']);
});
