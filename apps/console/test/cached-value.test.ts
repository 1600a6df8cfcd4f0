import { expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { CachedValue } from '../src/cache/cached-value.ts';

test('CachedValue repeats a read that was invalidated while in flight', async () => {
  const answered = deferred();
  let stored = 'before';
  const read = async () => {
    const value = stored;
    await answered.promise;
    return value;
  };
  const kept = new CachedValue({ read, ageMsMax: 60_000 });
  const early = kept.get();
  stored = 'after';
  kept.expire();
  answered.resolve();
  expect([(await early).value, (await kept.get()).value]).toEqual(['after', 'after']);
});
