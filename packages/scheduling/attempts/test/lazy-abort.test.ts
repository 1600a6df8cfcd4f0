import { expect, test } from '@jest/globals';
import { LazyAbort } from '../src/attempt/lazy-abort.ts';

test('a signal that was read before the abort is aborted', () => {
  const lazy = new LazyAbort();
  const { signal } = lazy;
  expect([lazy.aborted, signal.aborted]).toEqual([false, false]);
  lazy.abort();
  expect([lazy.aborted, signal.aborted, signal.reason.name]).toEqual([true, true, 'AbortError']);
});

test('a signal that is read after two aborts has the first reason', () => {
  const lazy = new LazyAbort();
  lazy.abort('first');
  lazy.abort('second');
  expect(lazy.signal.reason).toBe('first');
});
