import { expect, test } from '@jest/globals';
import { collectGarbage } from '@reeve/testkit';
import { raceWithAbort, toAbortError, toAbortSignal } from '../src/index.ts';

const never = new Promise<void>(() => undefined);

test('a timeout fires even after garbage collection', async () => {
  const { signal: others } = new AbortController();
  const waits = [
    () => ({ timeoutMs: 50 }),
    () => ({ timeoutMs: 50, signal: others }),
    () => ({ signal: AbortSignal.timeout(50) }),
  ];
  const direct = waits.map((options) => raceWithAbort(toAbortSignal(options(), others), '/w', never));
  const nested = waits.map((options) =>
    raceWithAbort(toAbortSignal({ signal: toAbortSignal(options()) }, others), '/w', never),
  );
  const [ends] = await Promise.all([Promise.allSettled([...direct, ...nested]), collectGarbage()]);
  expect(ends.map((end) => end.status === 'rejected' && end.reason.code)).toEqual(ends.map(() => 'deadline_exceeded'));
});

test('an abort without a timeout is reported as aborted', () => {
  const caller = new AbortController();
  const wanted = toAbortSignal({ signal: caller.signal });
  caller.abort();
  expect([wanted.aborted, toAbortError(wanted, '/w').code]).toEqual([true, 'aborted']);
});

test('a result that arrived during an event loop stall does not time out', async () => {
  const wanted = toAbortSignal({ timeoutMs: 50 });
  const work = new Promise<void>((resolve) => setTimeout(() => setTimeout(resolve, 10), 20));
  for (const until = Date.now() + 300; Date.now() < until;);
  await expect(raceWithAbort(wanted, '/w', work)).resolves.toBeUndefined();
});
