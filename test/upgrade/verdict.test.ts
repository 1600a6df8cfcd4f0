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
    ['failed on purpose and was retried', { starts: [1, 2], ends: [2], failures: [1] }, []],
    ['was interrupted by a stopping worker and ran again', { starts: [1, 2], ends: [2] }, []],
    ['finished and ran again', { starts: [1, 2], ends: [1, 2] }, ['run twice']],
    ['was interrupted by a worker that kept running', { starts: [2, 3], ends: [3] }, ['run twice']],
    [
      'started twice with one fencing token',
      { starts: [2, 2], ends: [2] },
      ['one fencing token, two starts', 'run twice'],
    ],
    ['succeeded but never ran', { starts: [], ends: [] }, ['succeeded without having run']],
    ['failed', { outcome: 'failed' }, ['a repeatable task did not succeed']],
    ['was lost', { repeat: 'once', outcome: 'lost', ends: [] }, ['lost, though nobody was killed']],
    ['is at-most-once and ran again', { repeat: 'once', starts: [1, 2], ends: [2] }, ['ran more than once']],
  ])('that %s', (_, told, expected) => {
    const faults = orderlyFaultsOf(taskOf(told), new Set(['stopped']));
    expect(faults.map((fault) => fault.split(':')[0])).toEqual(expected);
  });
});

test.each([
  ['within the step', { fromMs: 0, toMs: 1_000 }, 400],
  ['that began before the step', { fromMs: 300, toMs: 350 }, 400],
  ['that ended after the step', { fromMs: 550, toMs: 560 }, 400],
  ['ignores other steps', { fromMs: 700, toMs: 900 }, 100],
])('the longest gap %s', (_, step, expected) => {
  expect(longestGapMs([100, 200, 600, 700], step)).toBe(expected);
});
