import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { atTestEnd, temporaryDirectory } from '@reeve/testkit';
import { Reporter } from '../src/runner/reporter.ts';

test('sendSoon() writes the first message at once, and the others in order by the end of the turn', async () => {
  const path = join(temporaryDirectory(), 'reports');
  const descriptor = openSync(path, 'w');
  atTestEnd(() => closeSync(descriptor));
  const reporter = new Reporter(descriptor);
  const written = () => readFileSync(path, 'utf8').match(/\d/g)?.join('');
  reporter.sendSoon({ kind: 'flush', n: 1 });
  expect(written()).toBe('1');
  reporter.sendSoon({ kind: 'flush', n: 2 });
  reporter.sendNow({ kind: 'flush', n: 3 });
  expect(written()).toBe('123');
  reporter.sendSoon({ kind: 'flush', n: 4 });
  await setImmediate();
  expect(written()).toBe('1234');
});
