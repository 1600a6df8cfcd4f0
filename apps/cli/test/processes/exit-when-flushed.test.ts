import { Writable } from 'node:stream';
import { afterEach, expect, jest, test } from '@jest/globals';
import { exitWhenFlushed } from '../../src/processes/exit-when-flushed.ts';

afterEach(() => void jest.useRealTimers());

test.each(['reads', 'leaves', 'is interrupted'] as const)('exitWhenFlushed() waits until a slow reader %s', (event) => {
  jest.useFakeTimers();
  const pending: (() => void)[] = [];
  const stdout = new Writable({ write: (_chunk, _encoding, done) => void pending.push(done) });
  const [exit, stop] = [jest.fn(), new AbortController()];
  stdout.write('output');
  exitWhenFlushed({ stdout, exit }, stop.signal);
  jest.advanceTimersByTime(60_000);
  expect(exit).not.toHaveBeenCalled();
  if (event === 'reads') pending[0]?.();
  else if (event === 'leaves') stdout.destroy();
  else stop.abort();
  jest.advanceTimersToNextTimer();
  expect(exit).toHaveBeenCalled();
});
