import { describe, expect, test } from '@jest/globals';
import {
  BoundedQueue,
  backoffMs,
  CodedError,
  codeOf,
  eachLimited,
  InvariantError,
  invariant,
  messageOf,
} from '@reeve/base';
import * as fc from 'fast-check';

describe('BoundedQueue', () => {
  test('is FIFO and rejects items beyond its limit', () => {
    const queue = new BoundedQueue<number>(2);
    expect([queue.offer(1), queue.offer(2), queue.offer(3)]).toEqual([true, true, false]);
    expect([queue.peek(), queue.take(), queue.take(), queue.take()]).toEqual([1, 1, 2, undefined]);
  });

  test('matches an array under any sequence of offers and takes', async () => {
    const anyStep = fc.oneof(
      { arbitrary: fc.integer(), weight: 20 },
      { arbitrary: fc.constantFrom('take', 'takeLast', 'toArray'), weight: 15 },
      { arbitrary: fc.constant('takeAll'), weight: 1 },
    );
    await fc.assert(
      fc.property(fc.array(anyStep, { maxLength: 500, size: 'max' }), (steps) => {
        const queue = new BoundedQueue<number>(20);
        const model: number[] = [];
        for (const step of steps) {
          if (step === 'take') expect(queue.take()).toBe(model.shift());
          else if (step === 'takeLast') expect(queue.takeLast()).toBe(model.pop());
          else if (step === 'toArray') expect(queue.toArray()).toEqual(model);
          else if (step === 'takeAll') expect(queue.takeAll()).toEqual(model.splice(0));
          else if (queue.offer(step)) model.push(step);
          else expect(model).toHaveLength(20);
        }
        expect(queue.length).toBe(model.length);
      }),
      { numRuns: 15 },
    );
  });

  test('keeps the order while growing from any head position, and when emptied', () => {
    const queue = new BoundedQueue<number>(100_000);
    let next = 0;
    const taken: (number | undefined)[] = [];
    for (const count of [10, 100, 20_000, 5]) {
      for (let i = 0; i < count; i += 1) queue.offer(next++);
      while (queue.length > count / 2) taken.push(queue.take());
    }
    while (queue.length > 0) taken.push(queue.take());
    expect(taken).toEqual([...Array(next).keys()]);
    expect(queue.peek()).toBeUndefined();
  });

  test('reuses its slots indefinitely', () => {
    const queue = new BoundedQueue<number>(10);
    const elements = [...Array(10_000).keys()];
    expect(elements.map((element) => queue.offer(element) && queue.take())).toEqual(elements);
    expect(queue.length).toBe(0);
  });
});

describe('backoffMs', () => {
  const backoff = { baseMs: 100, factor: 2, ceilingMs: 1000, jitter: 0.5 };

  test.each([
    [1, 100],
    [2, 200],
    [4, 800],
    [5, 1000],
    [500, 1000],
  ])('after %i failures waits %i ms without jitter', (failures, expected) => {
    expect(backoffMs(backoff, failures, () => 0)).toBe(expected);
  });

  test('jitter subtracts at most its fraction', () => {
    expect(backoffMs(backoff, 1, () => 0.999)).toBeGreaterThanOrEqual(50);
  });
});

describe('eachLimited', () => {
  test('processes every element once, in order, within the concurrency limit', async () => {
    const lengths = fc.record({ count: fc.nat({ max: 40 }), inFlightMax: fc.integer({ min: 1, max: 9 }) });
    await fc.assert(
      fc.property(lengths, async ({ count, inFlightMax }) => {
        const elements = Array.from({ length: count }, (_, i) => i);
        const begun: number[] = [];
        let [running, most] = [0, 0];
        await eachLimited(elements, inFlightMax, async (element) => {
          begun.push(element);
          running += 1;
          most = Math.max(most, running);
          await Promise.resolve();
          running -= 1;
        });
        expect({ begun, running, most }).toEqual({ begun: elements, running: 0, most: Math.min(count, inFlightMax) });
      }),
      { numRuns: 15 },
    );
  });

  test('rejects with the first failure and starts no more work', async () => {
    const begun: number[] = [];
    const failing = eachLimited([1, 2, 3, 4, 5, 6], 2, async (element) => {
      begun.push(element);
      await Promise.resolve();
      if (element === 3) throw new CodedError({ code: 'refused' }, 'refused');
    });
    await expect(failing).rejects.toMatchObject({ code: 'refused' });
    expect(begun).toEqual([1, 2, 3, 4]);
  });
});

describe('errors', () => {
  test('CodedError carries its code and facts', () => {
    const error = new CodedError({ code: 'port_in_use', port: 2181 }, 'port 2181 is in use');
    expect(error).toMatchObject({ name: 'CodedError', code: 'port_in_use', facts: { port: 2181 } });
    expect([codeOf(error), codeOf(new TypeError('x')), codeOf('port_in_use'), codeOf({ code: 7 })]).toEqual([
      'port_in_use',
      undefined,
      undefined,
      undefined,
    ]);
  });

  test('messageOf() accepts any thrown value', () => {
    expect([messageOf(new TypeError('no')), messageOf('plain')]).toEqual(['no', 'plain']);
  });

  test('invariant() throws with its message', () => {
    expect(() => invariant(false, 'zxid grows')).toThrow(new InvariantError('invariant broken: zxid grows'));
  });
});
