import { describe, expect, test } from '@jest/globals';
import { Course, isBad, type StepEnd, type Workflow } from '@reeve/workflows';
import fc from 'fast-check';

const task = { handler: 'work' };
type Fate = 'ok' | 'fails';

/** Runs a workflow whose steps end at once, as told; gives what became of each. */
function played(workflow: Workflow, fates: Readonly<Record<string, Fate>> = {}, input: unknown = {}) {
  const course = new Course(workflow, input);
  const order: string[] = [];
  for (let turns = course.next(); turns.length > 0; turns = course.next()) {
    for (const { name, is } of turns) {
      if (is === 'stopped') course.end(name, { kind: 'skipped', why: is });
      if (is !== 'run') continue;
      order.push(name);
      course.end(name, fates[name] === 'fails' ? { kind: 'failed' } : { kind: 'succeeded', result: name });
    }
  }
  const said = ([name]: readonly [string, unknown]) => {
    const end = course.endOf(name);
    return [name, end?.kind === 'skipped' ? end.why : end?.kind] as const;
  };
  return { order, ends: Object.fromEntries(Object.entries(workflow.steps).map(said)) };
}

describe('what runs after a step', () => {
  // What became of the first, and what then becomes of one that runs if that has …
  test.each([
    ['succeeded', { succeeded: 'succeeded', finished: 'succeeded', failed: 'not_needed' }],
    ['condition', { succeeded: 'succeeded', finished: 'succeeded', failed: 'not_needed' }],
    ['failed', { succeeded: 'upstream_failed', finished: 'succeeded', failed: 'succeeded' }],
    ['upstream_failed', { succeeded: 'upstream_failed', finished: 'succeeded', failed: 'succeeded' }],
  ] as const)('that came to "%s"', (first, then) => {
    const when = first === 'condition' ? { when: { value: { $from: 'input.no' }, exists: true } } : {};
    const steps = {
      before: { task },
      first: { task, after: 'before', ...when },
      succeeded: { task, after: 'first' },
      finished: { task, after: 'first', run: 'finished' },
      failed: { task, after: 'first', run: 'failed' },
    } as const;
    const fates = {
      first: first === 'failed' ? 'fails' : 'ok',
      before: first === 'upstream_failed' ? 'fails' : 'ok',
    } as const;
    const { ends } = played({ steps }, fates);
    expect({ succeeded: ends.succeeded, finished: ends.finished, failed: ends.failed }).toEqual(then);
  });

  test('what follows a step that was for failures is not needed either', () => {
    const steps = { a: { task }, undo: { task, after: 'a', run: 'failed' }, tell: { task, after: 'undo' } } as const;
    expect(played({ steps }).ends).toEqual({ a: 'succeeded', undo: 'not_needed', tell: 'not_needed' });
  });
});

describe('after a failure elsewhere', () => {
  const steps = {
    bad: { task },
    good: { task },
    next: { task, after: 'good' },
    clean: { task, after: 'next', run: 'finished' },
  } as const;

  test.each([
    ['stop', 'stopped'],
    ['cancel', 'stopped'],
    ['continue', 'succeeded'],
  ] as const)('%s: a step that does not need it comes to "%s"', (onFailure, next) => {
    const { ends } = played({ steps, onFailure }, { bad: 'fails' });
    expect(ends).toEqual({ bad: 'failed', good: 'succeeded', next, clean: 'succeeded' });
  });
});

test('each step has one end, after all that it waits for, and nothing runs on what has failed', () => {
  const graph = fc
    .array(
      fc.record({
        parents: fc.array(fc.nat(), { maxLength: 4 }),
        fails: fc.boolean(),
        run: fc.constantFrom('succeeded', 'finished', 'failed'),
      }),
      {
        minLength: 1,
        maxLength: 30,
      },
    )
    .map((all) => all.map((one, i) => ({ ...one, parents: i === 0 ? [] : one.parents.map((n) => `s${n % i}`) })));
  fc.assert(
    fc.property(graph, fc.constantFrom('stop', 'continue'), (all, onFailure) => {
      const steps = Object.fromEntries(
        all.map(({ parents, run }, i) => [`s${i}`, { task, after: parents, run } as const]),
      );
      const course = new Course({ steps, onFailure }, undefined);
      const ended = new Set<string>();
      for (let turns = course.next(); turns.length > 0; turns = course.next()) {
        for (const { name, is } of turns) {
          const { parents, run, fails } = all[Number(name.slice(1))] as (typeof all)[0];
          expect(ended.has(name)).toBe(false);
          expect(parents.filter((parent) => course.endOf(parent) === undefined)).toEqual([]);
          const isSpoilt = parents.some((parent) => isBad(course.endOf(parent) as StepEnd));
          if (is === 'run') expect([name, isSpoilt && run === 'succeeded']).toEqual([name, false]);
          if (run === 'finished') expect(is).toBe('run');
          ended.add(name);
          if (is === 'run') course.end(name, { kind: fails ? 'failed' : 'succeeded' });
          if (is === 'stopped') course.end(name, { kind: 'skipped', why: is });
        }
      }
      expect(ended.size).toBe(all.length);
    }),
    { seed: 4, numRuns: 300 },
  );
});
