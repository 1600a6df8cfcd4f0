import { expect, test } from '@jest/globals';
import { collectGarbage } from '@reeve/testkit';
import { Call } from '../src/connection/call.ts';

const never = new Promise<string>(() => undefined);
const open = new AbortController().signal;

test('Call does not retain the values that it has waited for', async () => {
  const call = new Call({}, open);
  const waitOnce = async () => new WeakRef((await call.until(Promise.resolve({}))) as object);
  const waited = [await waitOnce(), await waitOnce()];
  await collectGarbage();
  expect(waited.map((value) => value.deref())).toEqual([undefined, undefined]);
  call.dispose();
});

test.each(['deadline_exceeded', 'aborted', 'closed'])('all waits end, and later ones at once: %s', async (code) => {
  const [caller, link] = [new AbortController(), new AbortController()];
  const call = new Call(
    { signal: caller.signal, timeoutMs: code === 'deadline_exceeded' ? 1 : undefined },
    link.signal,
  );
  const waits = Promise.all([call.until(never), call.until(never)]);
  if (code === 'aborted') caller.abort();
  if (code === 'closed') link.abort();
  expect([await waits, await call.until(never)]).toEqual([[undefined, undefined], undefined]);
  expect(() => call.check()).toThrow(expect.objectContaining({ code }));
  call.dispose();
});

test('a timeout keeps its first explanation', async () => {
  const call = new Call({ timeoutMs: 1 }, new AbortController().signal);
  await call.until(new Promise(() => {}));
  expect(() => call.check({ what: 'a busy child' })).toThrow('a busy child');
  expect(() => call.check({ what: 'no response' })).toThrow('a busy child');
});
