import { describe, expect, test } from '@jest/globals';
import { type ElectionCandidate, type ElectionView, nextElectionStep } from '@reeve/tasks';
import * as fc from 'fast-check';

const SETTLED_MS = 30_000;

/** `a:1` is master a with rank 1. `old` is a master without a rank. */
function lineOf(text: string): readonly ElectionCandidate[] {
  return text.split(' ').map((word) => {
    const [masterId = '', rank] = word.split(':');
    return { masterId, since: 0, ...(rank !== undefined && { rank: Number(rank) }) };
  });
}

function step(text: string, own: number, different: Partial<ElectionView> = {}) {
  const view = { line: lineOf(text), own, namespace: 'default', equals: 'by arrival', now: SETTLED_MS } as const;
  return nextElectionStep({ ...view, settledMs: SETTLED_MS, ...different });
}

describe('nextElectionStep()', () => {
  test.each([
    ['a:1 b:2', 0, 'stay', 'it goes first'],
    ['a:1 b:1', 0, 'stay', 'among equals who came first leads'],
    ['b:2 a:1', 0, 'step back', 'the next one is to lead'],
    ['b:2 a:1', 1, 'stay', 'it waits for its turn'],
    ['b:2 c:3 a:1', 0, 'stay', 'another would lead in between'],
    ['b:2 c:3 a:1', 1, 'step back', 'it is in the way'],
    ['c:3 b:2 a:1', 0, 'stay', 'the first of all is not the next yet'],
    ['c:3 a:1 d:1', 0, 'step back', 'of two equals the one that came first leads'],
    ['b:2 old', 0, 'stay', 'masters without a rank would never let it pass again'],
    ['b:2 old a:1', 0, 'stay', 'one of them would lead in between'],
    ['old a:1', 1, 'stay', 'it stands by, as ever'],
    ['b:2 a:1 old', 0, 'step back', 'those behind do not matter'],
  ])('in "%s", the master at %i should %s, because %s', (text, own, kind) => {
    expect(step(text, own)).toEqual({ kind });
  });

  test('a primary does not yield to a new candidate yet, and reports when to check again', () => {
    expect(step('b:2 a:1', 0, { now: SETTLED_MS - 1 })).toEqual({ kind: 'stay', again: SETTLED_MS });
  });
});

/** A cluster in virtual time, with one election per namespace. */
class Model {
  readonly #lines: Map<string, ElectionCandidate[]>;
  readonly #equals: ElectionView['equals'];
  #now = 0;
  /** Number of handovers per namespace. */
  readonly handOvers = new Map<string, number>();

  constructor(namespaces: readonly string[], equals: ElectionView['equals']) {
    this.#lines = new Map(namespaces.map((name) => [name, []]));
    this.#equals = equals;
  }

  get lines(): ReadonlyMap<string, readonly ElectionCandidate[]> {
    return this.#lines;
  }

  wait(ms: number): void {
    this.#now += ms;
  }

  join(masterId: string, rank: number): void {
    for (const line of this.#lines.values()) {
      if (!line.some((master) => master.masterId === masterId)) line.push({ masterId, rank, since: this.#now });
    }
  }

  /** Kills a master, removing all its candidates. */
  leave(masterId: string): void {
    for (const [name, line] of this.#lines) {
      this.#lines.set(
        name,
        line.filter((master) => master.masterId !== masterId),
      );
    }
  }

  /** Lets one master check one election. Returns whether it moved. */
  look(namespace: string, own: number): boolean {
    const line = this.#lines.get(namespace) ?? [];
    const self = line[own];
    if (self === undefined) return false;
    const view = { line, own, namespace, equals: this.#equals, now: this.#now, settledMs: SETTLED_MS };
    if (nextElectionStep(view).kind === 'stay') return false;
    if (own === 0) this.handOvers.set(namespace, (this.handOvers.get(namespace) ?? 0) + 1);
    line.splice(own, 1);
    line.push({ ...self, since: this.#now });
    return true;
  }

  /** Lets masters check in random order until none moves. */
  settle(next: () => number): void {
    this.handOvers.clear();
    for (const [namespace, line] of this.#lines) {
      for (let quiet = 0, looks = 0; quiet < 2; looks += 1) {
        if (looks > 50 + 50 * line.length ** 2) throw new Error(`the line of ${namespace} comes to no end`);
        const first = next();
        const moved = Array.from(line, (_, at) => (at + first) % line.length).some((own) => this.look(namespace, own));
        this.wait(SETTLED_MS);
        quiet = moved ? 0 : quiet + 1;
      }
    }
  }
}

const masterId = fc.integer({ min: 0, max: 6 }).map((number) => `m${number}`);
const event = fc.oneof(
  {
    weight: 3,
    arbitrary: fc.record({ kind: fc.constant('join' as const), masterId, rank: fc.integer({ min: 1, max: 3 }) }),
  },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('leave' as const), masterId }) },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('look' as const), at: fc.nat(20), own: fc.nat(6) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('wait' as const), ms: fc.nat(2 * SETTLED_MS) }) },
);
const namespaces = Array.from({ length: 8 }, (_, at) => `team-${at}`);

test('the lowest rank eventually leads every namespace, after at most one handover', async () => {
  await fc.assert(
    fc.property(
      fc.constantFrom('spread' as const, 'by arrival' as const),
      fc.array(event, { maxLength: 60 }),
      fc.iterator(fc.nat(6), { minLength: Number.POSITIVE_INFINITY }),
      (equals, events, chance) => {
        const model = new Model(namespaces, equals);
        for (const one of events) {
          if (one.kind === 'join') model.join(one.masterId, one.rank);
          else if (one.kind === 'leave') model.leave(one.masterId);
          else if (one.kind === 'wait') model.wait(one.ms);
          else model.look(namespaces[one.at % namespaces.length] as string, one.own);
        }
        model.settle(() => chance.next().value as number);
        for (const line of model.lines.values()) {
          const ranks = line.map(({ rank = 0 }) => rank);
          expect(ranks).toEqual(ranks.toSorted());
        }
        expect(Math.max(0, ...model.handOvers.values())).toBeLessThanOrEqual(1);
      },
    ),
  );
});

test('equal masters share many namespaces, and few move when one leaves', () => {
  const many = Array.from({ length: 300 }, (_, at) => `namespace-${at}`);
  const leadersOf = (masterIds: readonly string[]) => {
    const model = new Model(many, 'spread');
    for (const name of masterIds) model.join(name, 100);
    model.settle(() => 0);
    return new Map([...model.lines].map(([name, [first]]) => [name, first?.masterId]));
  };
  const before = leadersOf(['a', 'b', 'c']);
  const shares = ['a', 'b', 'c'].map((name) => [...before.values()].filter((leader) => leader === name).length);
  expect(Math.min(...shares)).toBeGreaterThan(70);
  const after = leadersOf(['a', 'b']);
  const moved = many.filter((name) => before.get(name) !== 'c' && before.get(name) !== after.get(name));
  expect(moved).toEqual([]);
});
