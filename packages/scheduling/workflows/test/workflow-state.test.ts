import { describe, expect, test } from '@jest/globals';
import { isUnsuccessful, type StepOutcome, type Workflow, WorkflowState } from '@reeve/workflows';
import * as fc from 'fast-check';

const task = { handler: 'work' };
type Fate = 'ok' | 'fails' | 'never_starts';

/** Runs a workflow whose steps finish immediately, and returns the outcome of each. */
function play(workflow: Workflow, fates: Readonly<Record<string, Fate>> = {}, input: unknown = {}) {
  const state = new WorkflowState({ workflow, input });
  for (let ready = state.takeReady(); ready.length > 0; ready = state.takeReady()) {
    for (const { name, skip, error } of ready) {
      if (skip === 'stopped') state.finish(name, { kind: 'skipped', why: skip });
      if (skip !== undefined) continue;
      const fate = error === undefined ? (fates[name] ?? 'ok') : 'never_starts';
      state.finish(
        name,
        fate === 'ok' ? { kind: 'succeeded', result: name } : { kind: 'failed', started: fate === 'fails' },
      );
    }
  }
  return Object.fromEntries(
    [...state.outcomes].map(([name, one]) => [name, one.kind === 'skipped' ? one.why : one.kind]),
  );
}

describe('the "run" option', () => {
  test.each<[string, Readonly<Record<string, Fate>>, readonly string[]]>([
    ['succeeded', {}, ['succeeded', 'finished']],
    ['was skipped by its condition', {}, ['succeeded', 'finished']],
    ['failed', { first: 'fails' }, ['finished', 'failed', 'unsuccessful']],
    ['failed before it started', { first: 'never_starts' }, ['finished', 'unsuccessful']],
    ['was blocked by its own dependency', { before: 'fails' }, ['finished', 'unsuccessful']],
    ['was stopped by an unrelated failure', { unrelated: 'fails' }, ['finished', 'unsuccessful']],
  ])('after a dependency that %s', (title, fates, expected) => {
    const when = title.includes('condition') ? { when: { value: { $from: 'input.no' }, exists: true } } : {};
    const modes = ['succeeded', 'finished', 'failed', 'unsuccessful'] as const;
    const dependents = Object.fromEntries(modes.map((run) => [run, { task, after: 'first', run }]));
    const steps = { unrelated: { task }, before: { task }, first: { task, after: 'before', ...when }, ...dependents };
    const outcomes = play({ steps }, fates);
    expect(modes.filter((run) => outcomes[run] === 'succeeded')).toEqual(expected);
  });

  test('skips the dependents of an unneeded failure handler', () => {
    const steps = { a: { task }, undo: { task, after: 'a', run: 'failed' }, tell: { task, after: 'undo' } } as const;
    expect(play({ steps })).toEqual({ a: 'succeeded', undo: 'not_needed', tell: 'not_needed' });
  });
});

test('a mistyped path in "when" fails the step', () => {
  const steps = { mail: { task, when: { value: { $from: 'input.mial' }, equals: true } } };
  expect(play({ steps }, {}, { mail: true })).toEqual({ mail: 'failed' });
});

describe('the "onFailure" option', () => {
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
  ] as const)('%s: an independent step ends as "%s"', (onFailure, next) => {
    const ends = play({ steps, onFailure }, { bad: 'fails' });
    expect(ends).toEqual({ bad: 'failed', good: 'succeeded', next, clean: 'succeeded' });
  });
});

test('every step finishes once, after its dependencies, and as its "run" option requires', async () => {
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
  await fc.assert(
    fc.property(graph, fc.constantFrom('stop', 'continue'), (all, onFailure) => {
      const steps = Object.fromEntries(
        all.map(({ parents, run }, i) => [`s${i}`, { task, after: parents, run } as const]),
      );
      const state = new WorkflowState({ workflow: { steps, onFailure } });
      const ended = new Set<string>();
      for (let ready = state.takeReady(); ready.length > 0; ready = state.takeReady()) {
        for (const { name, skip } of ready) {
          const { parents, run, fails } = all[Number(name.slice(1))] as (typeof all)[0];
          const upstream = parents.map((parent) => state.outcomes.get(parent) as StepOutcome);
          expect(ended.has(name)).toBe(false);
          expect(upstream).not.toContain(undefined);
          if (run === 'succeeded' && upstream.some(isUnsuccessful)) expect(skip).toBe('upstream_failed');
          if (run === 'failed') expect(skip === undefined).toBe(upstream.some(({ kind }) => kind === 'failed'));
          if (run === 'finished') expect(skip).toBeUndefined();
          ended.add(name);
          if (skip === undefined) state.finish(name, fails ? { kind: 'failed', started: true } : { kind: 'succeeded' });
          if (skip === 'stopped') state.finish(name, { kind: 'skipped', why: skip });
        }
      }
      expect(ended.size).toBe(all.length);
    }),
    { numRuns: 300 },
  );
});
