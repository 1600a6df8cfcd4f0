import { describe, expect, test } from '@jest/globals';
import { type AnyStep, applyCorrection, type Workflow } from '../src/index.ts';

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
    expect(applyCorrection(before, after)).toEqual({ workflow: before, changed: [], rewired: [], dropped: [] });
  });

  test('drops the steps that are missing or have become undo steps', () => {
    expect(
      applyCorrection(wrap({ task }), { version: 3, steps: { a: { task }, c: { task, undoes: 'a' } } }).dropped,
    ).toEqual(['b', 'c']);
  });
});
