import { randomBytes } from 'node:crypto';
import { gzip, gzipSync } from 'node:zlib';
import { expect, test } from '@jest/globals';
import { OutsideWork } from '../src/testing/outside-work.ts';

test.each<[string, () => unknown, (done: () => void) => unknown]>([
  ['crypto call', () => randomBytes(16), (done) => randomBytes(16, done)],
  ['compression', () => gzipSync('text'), (done) => gzip('text', done)],
])('OutsideWork waits for an asynchronous %s, and not for a synchronous one', async (_, callSync, callAsync) => {
  const work = new OutsideWork(() => {});
  work.run(callSync);
  const afterSync = work.isBusy;
  const done = new Promise<void>((resolve) => work.run(() => callAsync(resolve)));
  const afterAsync = work.isBusy;
  await done;
  work.close();
  expect([afterSync, afterAsync]).toEqual([false, true]);
});
