import { describe, expect, test } from '@jest/globals';
import type { Overview, Problem } from '@reeve/console/answers';
import { type DismissedProblems, isDismissed, withoutResolved } from '../src/data/dismissed-problems.ts';

const failing = (tasks: number): Problem => ({
  key: 'failing a',
  code: 'failing',
  severity: 'error',
  message: `resize failed ${tasks} times`,
  filter: { cause: 'a' },
  tasks,
});
const pausedOf = (name: string): Problem => ({
  key: `paused ${name}`,
  code: 'paused',
  severity: 'warning',
  message: `Schedule ${name} is paused`,
  page: '/schedules',
});
const nobody: Problem = {
  key: 'no_primary',
  code: 'no_primary',
  severity: 'error',
  message: 'No primary master',
  page: '/machines',
};

const put = (...problems: readonly Problem[]): DismissedProblems =>
  Object.fromEntries(problems.map((problem) => [problem.key, problem.tasks ?? 0]));
const seen = (problems: readonly Problem[], more: Partial<Overview> = {}) => ({ problems, ...more }) as Overview;

describe('dismissed problems', () => {
  test.each<[string, DismissedProblems, Problem, boolean]>([
    ['stay hidden while their task count does not grow', put(failing(3)), failing(3), true],
    ['reappear when their task count grows', put(failing(3)), failing(4), false],
    ['do not hide other problems with the same code', put(pausedOf('nightly')), pausedOf('hourly'), false],
    ['never include an outage', put(nobody), nobody, false],
  ])('%s', (_, aside, problem, isThere) => expect(isDismissed(aside, problem)).toBe(isThere));

  test('are forgotten once resolved, but not while the overview is incomplete', () => {
    const aside = put(failing(3), pausedOf('nightly'));
    expect(withoutResolved(aside, seen([pausedOf('nightly')]))).toEqual(put(pausedOf('nightly')));
    expect(withoutResolved(aside, seen([], { away: { since: 0, reason: '' } }))).toBe(aside);
    expect(withoutResolved(aside, seen([], { reading: { tasks: 1 } }))).toBe(aside);
  });
});
