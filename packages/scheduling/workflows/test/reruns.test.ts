import { describe, expect, test } from '@jest/globals';
import { type FamilyEntry, FamilyRecord, type TaskId } from '@reeve/tasks';
import { findKeptSteps, findStepStates, type Workflow } from '../src/index.ts';

const task = { handler: 'work' };
const link = (key: string): FamilyEntry => ({ kind: 'child', key, taskId: key as TaskId, run: 0 });

describe('findKeptSteps() after a run of version 1.2, which has recorded no ends', () => {
  const workflow: Workflow = {
    version: 2,
    steps: { a: { task }, wait: { after: ['a'], sleep: 1 }, b: { after: ['wait'], task } },
  };
  const listKept = (failed: string, resetSteps: readonly string[] = []) => {
    const record = new FamilyRecord({ run: 0 }, [link('a'), link('b')]).toRetried(resetSteps);
    return findKeptSteps(workflow, findStepStates(workflow, record), {
      record,
      outer: undefined,
      hasSucceeded: ({ key }) => key !== failed,
    }).map(({ name, after }) => `${name} after ${after}`);
  };

  test('does not take a succeeded step or a sleep for one that runs again', () => {
    expect(listKept('b')).toEqual([]);
  });

  test('names the work behind a failed step', () => {
    expect(listKept('a')).toEqual(['b after a']);
  });

  test('keeps nothing behind a step that the retry starts over', () => {
    expect(listKept('b', ['a'])).toEqual([]);
  });
});
