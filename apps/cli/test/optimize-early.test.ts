import { execFileSync } from 'node:child_process';
import { expect, test } from '@jest/globals';
import { optimizeEarly } from '../src/processes/optimize-early.ts';

function listFlags(v8Version: string): readonly string[] {
  const flags: string[] = [];
  optimizeEarly(v8Version, (flag) => flags.push(flag));
  return flags;
}

test('optimizeEarly() sets its flag only on the V8 of Node.js 20', () => {
  expect(listFlags('11.3.244.8-node.38')).toHaveLength(1);
  expect([...listFlags('12.4.254.21-node.33'), ...listFlags('14.6.202.34-node.34')]).toEqual([]);
});

test('optimizeEarly() sets only flags that the running V8 knows', () => {
  expect(execFileSync(process.execPath, [...listFlags(process.versions.v8), '-p', '1 + 1']).toString()).toBe('2\n');
});
