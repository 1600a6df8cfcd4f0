import { expect, test } from '@jest/globals';
import { isBetween, parseCallSite } from '../src/durable/call-site.ts';

test("parseCallSite() reads the frames of callers and of awaiting functions, but not Node's own", () => {
  const stack = `Error: no
    at charge (/app/pay.js:3:9)
    at file:///app/order.js:12:5
    at process.processTicksAndRejections (node:internal/process/task_queues:95:5)
    at async run (/app/order.js:20:3)`;
  expect(parseCallSite(stack)).toEqual([
    { file: '/app/pay.js', line: 3, column: 9, isAsync: false },
    { file: 'file:///app/order.js', line: 12, column: 5, isAsync: false },
    { file: '/app/order.js', line: 20, column: 3, isAsync: true },
  ]);
});

test('isBetween() holds for an origin after the earlier call and before the later one', () => {
  const at = (line: number) => parseCallSite(`    at run (/app/order.js:${line}:1)`);
  const calls = { earlier: at(10), later: at(20) };
  expect([5, 15, 20, 25].filter((line) => isBetween(at(line), calls))).toEqual([15]);
  expect(isBetween([], calls)).toBe(false);
});
