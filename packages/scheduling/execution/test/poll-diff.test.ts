import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { diffPoll, type PollDiff, type PollState } from '../src/remote/poll-diff.ts';

const nothing = { foreign: [], dropped: [], redeliver: [], next: [] };

function compare(view: Partial<Record<'reported' | 'taken' | 'given', Readonly<Record<string, number>>>>, free = 0) {
  const [reported, taken, given] = [view.reported, view.taken, view.given].map(
    (one) => new Map(Object.entries(one ?? {})),
  );
  return diffPoll({ reported, taken, given, waiting: ['w', 'x', 'y'], free } as PollState);
}

describe('diffPoll() for a worker', () => {
  test.each<[string, PollDiff, Partial<PollDiff>]>([
    ['runs what it was given', compare({ reported: { a: 1 }, taken: { a: 1 }, given: { a: 1 } }), {}],
    ['has not heard of a task', compare({ given: { a: 1 } }), { redeliver: ['a'] }],
    ['no longer reports a task that it accepted', compare({ taken: { a: 1 }, given: { a: 1 } }), { dropped: ['a'] }],
    ["runs what is another's", compare({ reported: { a: 1 }, taken: { a: 1 } }), { foreign: ['a'] }],
    ['runs an earlier attempt', compare({ reported: { a: 1 }, given: { a: 2 } }), { foreign: ['a'], redeliver: ['a'] }],
    ['has room for two', compare({}, 2), { next: ['w', 'x'] }],
    ['has two free slots and missed one delivery', compare({ given: { a: 1 } }, 2), { redeliver: ['a'], next: ['w'] }],
    [
      'still runs an earlier attempt of a queued task',
      compare({ reported: { w: 1 } }, 1),
      { foreign: ['w'], next: ['x'] },
    ],
  ])('that %s', (_, difference, expected) => {
    expect(difference).toEqual({ ...nothing, ...expected });
  });
});

/**
 * One poll: whether its request or response is lost, how many tasks finish before it, and whether another console
 * serves it.
 */
const turn = fc.record({
  lost: fc.constantFrom('nothing', 'nothing', 'request', 'answer'),
  ends: fc.nat(3),
  console: fc.constantFrom('same', 'same', 'another'),
});

/** A minimal model of a worker and its consoles. Tasks are numbered by their fencing tokens. */
class Model {
  readonly started: string[] = [];
  readonly finished = new Set<string>();
  readonly #slots: number;
  #waiting: string[];
  #given = new Map<string, number>();
  #taken: ReadonlyMap<string, number> = new Map();
  #running = new Map<string, number>();
  #ended: string[] = [];

  constructor(tasks: number, slots: number) {
    this.#slots = slots;
    this.#waiting = Array.from({ length: tasks }, (_, at) => `${at}`);
  }

  take({ lost, ends, console }: typeof turn extends fc.Arbitrary<infer T> ? T : never): PollDiff {
    for (const taskId of [...this.#running.keys()].slice(0, ends)) {
      this.#running.delete(taskId);
      this.#ended.push(taskId);
    }
    if (lost === 'request') return nothing;
    if (console === 'another') this.#moveOn();
    for (const taskId of this.#ended) {
      this.finished.add(taskId);
      this.#given.delete(taskId);
    }
    const free = this.#slots - this.#running.size;
    const view = { reported: this.#running, taken: this.#taken, given: this.#given, waiting: this.#waiting, free };
    const difference = diffPoll(view);
    const told = [...difference.redeliver, ...difference.next];
    this.#waiting = this.#waiting.filter((taskId) => !told.includes(taskId));
    for (const taskId of told) this.#given.set(taskId, Number(taskId));
    if (lost === 'answer') return difference;
    this.#taken = new Map([...this.#running, ...told.map((taskId) => [taskId, Number(taskId)] as const)]);
    this.#ended = [];
    for (const taskId of told) this.#running.set(taskId, Number(taskId));
    this.started.push(...told);
    return difference;
  }

  /** Another console knows only the lease and the assignments. */
  #moveOn(): void {
    const known = [...this.#given].filter(([taskId]) => this.#taken.has(taskId));
    this.#waiting.unshift(...[...this.#given.keys()].filter((taskId) => !this.#taken.has(taskId)));
    this.#given = new Map(known);
  }
}

test('each task starts once and finishes, whichever messages are lost and whichever console responds', async () => {
  const game = fc.record({
    tasks: fc.integer({ min: 1, max: 12 }),
    slots: fc.integer({ min: 1, max: 4 }),
    turns: fc.array(turn),
  });
  await fc.assert(
    fc.property(game, ({ tasks, slots, turns }) => {
      const model = new Model(tasks, slots);
      const calm = Array.from(
        { length: 2 * tasks + 2 },
        () => ({ lost: 'nothing', ends: 3, console: 'same' }) as const,
      );
      for (const one of [...turns, ...calm]) {
        const { dropped, foreign } = model.take(one);
        expect({ dropped, foreign }).toEqual({ dropped: [], foreign: [] });
      }
      expect(new Set(model.started).size).toBe(model.started.length);
      expect(model.finished.size).toBe(tasks);
    }),
    { numRuns: 500 },
  );
});
