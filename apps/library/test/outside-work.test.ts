import { randomBytes } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { OutsideWork } from '../src/testing/outside-work.ts';

test('OutsideWork waits for an asynchronous crypto call, and not for a synchronous one', async () => {
  const work = new OutsideWork(() => {});
  work.run(() => randomBytes(16));
  const afterSync = work.isBusy;
  const done = new Promise((resolve) => work.run(() => randomBytes(16, resolve)));
  const afterAsync = work.isBusy;
  await done;
  work.close();
  expect([afterSync, afterAsync]).toEqual([false, true]);
});
