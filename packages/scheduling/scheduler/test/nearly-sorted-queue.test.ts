import { describe, expect, test } from '@jest/globals';
import { Heap } from '@reeve/base';
import * as fc from 'fast-check';
import { NearlySortedQueue } from '../src/backlog/nearly-sorted-queue.ts';

type Item = { readonly key: number; readonly nth: number };
const before = (a: Item, b: Item) => a.key < b.key;

/** Runs pushes and pops (undefined), then drains the queue. Returns the actual and the expected order. */
function run(queue: Heap<Item> | NearlySortedQueue<Item>, steps: readonly (number | undefined)[]) {
  const model: Item[] = [];
  const taken: (number | undefined)[] = [];
  const expected: (number | undefined)[] = [];
  const pop = () => {
    model.sort((a, b) => a.key - b.key);
    expected.push(model.shift()?.key);
    expect(queue.peek()).toBe(queue.peek());
    taken.push(queue.pop()?.key);
  };
  for (const [nth, key] of steps.entries()) {
    if (key === undefined) pop();
    else {
      model.push({ key, nth });
      queue.push({ key, nth });
    }
  }
  while (queue.size > 0) pop();
  return { taken, expected };
}

const steps = fc.array(fc.option(fc.integer({ min: 0, max: 9 }), { nil: undefined, freq: 3 }), { maxLength: 200 });

describe.each([
  ['a heap', () => new Heap(before)],
  ['a nearly sorted queue', () => new NearlySortedQueue(before)],
])('%s', (_, create) => {
  test('pops in priority order for any insertion order', async () => {
    await fc.assert(
      fc.property(steps, (sequence) => {
        const { taken, expected } = run(create(), sequence);
        expect(taken).toEqual(expected);
      }),
    );
  });
});

test('NearlySortedQueue keeps equal items in arrival order', () => {
  const queue = new NearlySortedQueue(before);
  for (let nth = 0; nth < 3_000; nth += 1) queue.push({ key: Math.floor(nth / 100), nth });
  for (let nth = 0; nth < 3_000; nth += 1) expect(queue.pop()?.nth).toBe(nth);
});
