import { describe, expect, test } from '@jest/globals';
import type { EndedTask } from '../e2e/faults-of.ts';
import { longestGapMs, orderlyFaultsOf } from './verdict.ts';

interface Told {
  readonly repeat?: 'once';
  readonly outcome?: 'succeeded' | 'failed' | 'lost';
  readonly starts?: number[];
  readonly ends?: number[];
  readonly failures?: number[];
}

/**
 * Builds a task whose first attempt ran on `stopped`, a worker that did not wait for it, and whose later attempts ran
 * on `other`.
 */
function taskOf({ repeat, outcome = 'succeeded', starts = [1], ends = [1], failures = [] }: Told): EndedTask {
  const by = new Map(starts.map((fence) => [fence, fence === 1 ? 'stopped' : 'other']));
  return {
    taskId: 'a',
    request: { handler: 'work', ...(repeat && { repeat }) },
    status: { outcome } as EndedTask['status'],
    witnessed: { starts, ends, failures, by },
  };
}

describe('orderlyFaultsOf() judges a task', () => {
  test.each<[string, Told, string[]]>([
    ['ran once', {}, []],
    ['failed as it was to, and ran again', { starts: [1, 2], ends: [2], failures: [1] }, []],
    ['was cut short by a worker that stopped, and ran again', { starts: [1, 2], ends: [2] }, []],
    ['ended, and ran again', { starts: [1, 2], ends: [1, 2] }, ['run twice']],
    ['was cut short by a worker that went on', { starts: [2, 3], ends: [3] }, ['run twice']],
    ['started twice by one token', { starts: [2, 2], ends: [2] }, ['one fencing token, two starts', 'run twice']],
    ['succeeded, and never ran', { starts: [], ends: [] }, ['succeeded without having run']],
    ['failed', { outcome: 'failed' }, ['a repeatable task did not succeed']],
    ['was lost', { repeat: 'once', outcome: 'lost', ends: [] }, ['lost, though nobody was killed']],
    ['was to run once, and ran again', { repeat: 'once', starts: [1, 2], ends: [2] }, ['ran more than once']],
  ])('that %s', (_, told, expected) => {
    const faults = orderlyFaultsOf(taskOf(told), new Set(['stopped']));
    expect(faults.map((fault) => fault.split(':')[0])).toEqual(expected);
  });
});

test.each([
  ['within the step', { fromMs: 0, toMs: 1_000 }, 400],
  ['that began before the step', { fromMs: 300, toMs: 350 }, 400],
  ['that ended after the step', { fromMs: 550, toMs: 560 }, 400],
  ['of other steps is left out', { fromMs: 700, toMs: 900 }, 100],
])('the longest gap %s', (_, step, expected) => {
  expect(longestGapMs([100, 200, 600, 700], step)).toBe(expected);
});
