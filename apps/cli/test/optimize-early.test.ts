import { execFileSync } from 'node:child_process';
import { expect, test } from '@jest/globals';
import { limitInlining, optimizeEarly } from '../src/processes/optimize-early.ts';

function listFlags(v8Version: string): readonly string[] {
  const flags: string[] = [];
  for (const tune of [optimizeEarly, limitInlining]) tune(v8Version, (flag) => flags.push(flag));
  return flags;
}

test('the compiler flags are set only on the V8 of Node.js 20', () => {
  expect(listFlags('11.3.244.8-node.38')).toHaveLength(2);
  expect([...listFlags('12.4.254.21-node.33'), ...listFlags('14.6.202.34-node.34')]).toEqual([]);
});

test('the running V8 knows the compiler flags', () => {
  expect(execFileSync(process.execPath, [...listFlags(process.versions.v8), '-p', '1 + 1']).toString()).toBe('2\n');
});
