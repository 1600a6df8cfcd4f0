import { describe, expect, test } from '@jest/globals';
import { checkWorkflow } from '../src/index.ts';

const task = { handler: 'work' };

describe('checkWorkflow()', () => {
  test('keeps sleep and signal steps as they are, and sets the version', () => {
    const steps = { approve: { signal: ['approve', 'reject'], timeout: '3d' }, wait: { after: 'approve', sleep: 0 } };
    expect(checkWorkflow({ steps })).toEqual({ steps, version: 3 });
  });

  test.each<[object, string]>([
    [{ sleep: '3 moons' }, 'steps.a.sleep: must be a duration'],
    [{ sleep: '400d' }, 'at most one year'],
    [{ signal: [] }, 'must be a signal name'],
    [{ signal: 'go on' }, 'must be a signal name'],
    [{ signal: 'go', sleep: '1s' }, 'both "sleep" and "signal"'],
    [{ signal: 'go', task }, 'both "task" and "signal"'],
    [{ sleep: '1s', timeout: '1s' }, '"timeout", which is for "signal" steps'],
    [{ task, timeout: '1s' }, 'Move it under "task"'],
    [{ signal: 'go', each: [1] }, '"each", which requires "task"'],
    [{ signals: 'go' }, 'Did you mean "signal"?'],
    [{}, 'steps.a.task: is required'],
  ])('rejects the step %j', (a, message) => {
    expect(() => checkWorkflow({ steps: { a } })).toThrow(message);
  });

  test.each<[object, string]>([
    [{ sleep: '1s' }, 'a sleep has no result'],
    [{ signal: 'go' }, 'Available keys: name, payload'],
  ])('rejects a reference that the step %j cannot satisfy', (a, message) => {
    expect(() => checkWorkflow({ steps: { a }, result: { $from: 'a.by' } })).toThrow(message);
  });
});

describe('the task of a workflow', () => {});
