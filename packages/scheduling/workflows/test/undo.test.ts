import { describe, expect, test } from '@jest/globals';
import { FamilyRecord } from '@reeve/tasks';
import { checkWorkflow, findStepStates, findUsage, listUndoPairs } from '../src/index.ts';

const task = { handler: 'work' };
const undo = { undoes: 'a', task };

describe('checkWorkflow() with undo steps', () => {
  test.each([
    [{ u: { undoes: 'b', task } }, 'unknown step "b"'],
    [{ u: { undoes: 'constructor', task } }, 'unknown step "constructor"'],
    [{ u: { undoes: ['a'], task } }, 'the name of one step'],
    [{ u: { undoes: 'u', task } }, 'which is an undo step'],
    [{ a: { sleep: 1 }, u: undo }, 'which is a sleep or signal step'],
    [{ u: { undoes: 'a', sleep: 1 } }, 'requires "task"'],
    [{ u: undo, v: undo }, 'both undo a'],
    [{ u: undo, b: { after: 'u', task } }, 'depends on the undo step u'],
    [{ u: { ...undo, after: 'a' } }, 'Remove "after"'],
    [{ u: { ...undo, run: 'failed' } }, 'Remove "run"'],
    [{ u: { ...undo, each: [1] } }, 'Remove "each"'],
    [{ u: { ...undo, parallel: 2 } }, 'requires "each" in step a'],
    [{ u: { ...undo, task: { ...task, payload: { $from: 'item' } } } }, 'references "item"'],
    [{ u: { ...undo, task: { ...task, unique: 'key' } } }, 'Remove "unique"'],
    [{ a: { task: { ...task, unique: 'key' } }, u: undo }, 'undoes a, which has "unique"'],
    [{ a: { task: { ...task, debounce: { key: 'key', forMs: 1 } } }, u: undo }, 'undoes a, which has "debounce"'],
    [
      {
        a: {
          task: {
            handler: 'workflow:inner',
            payload: { workflow: { steps: { b: { task: { ...task, unique: 'key' } } } } },
          },
        },
        u: undo,
      },
      'undoes a, whose step a/b has "unique"',
    ],
  ])('rejects %j', (steps, message) => {
    expect(() => checkWorkflow({ steps: { a: { task }, ...steps } })).toThrow(message);
  });

  test('rejects a result that references one', () => {
    expect(() => checkWorkflow({ steps: { a: { task }, u: undo }, result: { $from: 'u' } })).toThrow('undo step u');
  });

  test("lets the undo of an item read that item's output", () => {
    const a = { each: [1], task: { argv: ['true'] } };
    const workflow = checkWorkflow({ steps: { a, u: { undoes: 'a', task: { argv: ['rm', { $from: 'a.stderr' }] } } } });
    expect(findUsage(workflow)).toMatchObject({ results: new Set() });
  });
});

test('listUndoPairs() reverses the order of the dependencies, not that of the definition', () => {
  const steps = { ub: { undoes: 'b', task }, b: { after: 'a', task }, a: { task }, ua: undo };
  expect(listUndoPairs({ steps }).map(({ name }) => name)).toEqual(['ub', 'ua']);
});

test('findStepStates() keeps the skip of a fallback only while its step has the same outcome', () => {
  const workflow = { version: 3, steps: { a: { task }, b: { fallbackFor: 'a', task } } } as const;
  const end = (step: string, run: number, state: string) => ({ kind: 'end', step, run, state }) as const;
  const readSkip = (state: string) => {
    const record = new FamilyRecord({ run: 1 }, [
      end('a', 0, 'succeeded'),
      end('b', 0, 'condition'),
      end('a', 1, state),
    ]);
    return findStepStates(workflow, record).get('b')?.end?.state;
  };
  expect([readSkip('succeeded'), readSkip('failed')]).toEqual(['condition', undefined]);
});
