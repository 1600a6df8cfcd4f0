import { describe, expect, test } from '@jest/globals';
import { type FamilyEntry, FamilyRecord, type TaskId } from '@reeve/tasks';
import { type AnyStep, applyCorrection, findUndoConflict, type Workflow } from '../src/index.ts';

const task = { handler: 'do' };
const nest = (workflow: Workflow) => ({ task: { handler: 'workflow:inner', payload: { workflow } } });

describe('applyCorrection()', () => {
  const wrap = (c: AnyStep): Workflow => ({ version: 3, steps: { a: { task }, b: { task }, c } });

  test.each<[AnyStep, AnyStep, readonly string[]]>([
    [{ task, after: 'a' }, { task, after: ['a'] }, []],
    [{ task, after: ['a', 'b'] }, { task, after: ['b', 'a'] }, []],
    [{ task, afterAny: ['a', 'b'] }, { task, afterAny: ['b', 'a'] }, []],
    [{ task }, { task, after: [], run: 'succeeded', allowFailure: false }, []],
    [{ sleep: '1m' }, { sleep: 60_000 }, []],
    [{ signal: 'go', timeout: '1h' }, { signal: ['go'], timeout: '60m' }, []],
    [{ task, after: 'a' }, { task, after: ['a', 'b'] }, ['c']],
    [{ task: { ...task, payload: { after: 'a' } } }, { task: { ...task, payload: { after: ['a'] } } }, ['c']],
    [nest(wrap({ task })), nest(wrap({ task, after: 'a' })), ['c']],
  ])('from %j to %j changes %j', (before, after, changed) => {
    expect(applyCorrection(wrap(before), wrap(after)).changed).toEqual(changed);
  });

  test('keeps the payload of a nested workflow that is only spelled differently, so that it resumes', () => {
    const [before, after] = [wrap(nest(wrap({ task, after: 'a' }))), wrap(nest(wrap({ task, after: ['a'] })))];
    expect(applyCorrection(before, after)).toEqual({ workflow: before, changed: [] });
  });
});

describe('findUndoConflict()', () => {
  const [charge, refund, other] = [{ task }, { task, undoes: 'charge' }, { task: { handler: 'other' } }];
  const stored = { steps: { charge, refund, other } };
  const entries = ['charge', 'refund'].map(
    (key): FamilyEntry => ({ kind: 'child', key, taskId: key as TaskId, run: 0 }),
  );

  test.each<
    [string, Workflow['steps'], 'succeeded' | 'incomplete' | undefined, string | undefined, string | undefined]
  >([
    ['a renamed undo step', { charge, back: refund }, 'succeeded', undefined, '--from charge'],
    ['a removed undo step', { charge }, 'succeeded', undefined, '--from charge'],
    ['the same with --from', { charge }, 'succeeded', 'charge', undefined],
    ['the same before it has begun', { charge }, undefined, undefined, undefined],
    ['an undo step for another step', { other, refund: { task, undoes: 'other' } }, 'succeeded', undefined, 'name'],
    ['a changed step that was undone', { charge: other }, 'succeeded', undefined, undefined],
    ['a changed step whose undo has failed', { charge: other, refund }, 'incomplete', undefined, '--from charge'],
    ['the same with --from', { charge: other, refund }, 'incomplete', 'charge', undefined],
    ['a dropped step whose undo has failed', { other }, 'incomplete', undefined, '--fresh'],
    ['a changed undo step', { charge, refund: { ...refund, ...other } }, 'incomplete', undefined, undefined],
  ])('%s', (_, steps, undo, from, advice) => {
    const resetSteps = [from ?? [], applyCorrection(stored, { steps }).changed].flat();
    const record = new FamilyRecord({ run: 0 }, entries);
    const conflict = findUndoConflict({ stored, corrected: { steps }, record, resetSteps, from, readUndo: () => undo });
    expect(conflict).toEqual(advice && expect.stringContaining(advice));
  });
});
