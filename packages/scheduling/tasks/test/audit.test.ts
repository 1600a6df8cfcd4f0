import { describe, expect, test } from '@jest/globals';
import {
  AUDIT_CATEGORIES,
  type AuditEntry,
  type AuditEvent,
  type AuditIndex,
  type AuditListing,
  AuditTally,
  COUNTERS_MAX,
  decodeAuditEntries,
  describeRoute,
  distrust,
  encodeAuditEntries,
  expandAction,
  listSections,
  mergeListings,
  newestFirst,
  planAppend,
  planEviction,
  toAuditEntry,
  toMatcher,
  UNWRITTEN_BYTES_MAX,
} from '@reeve/tasks/audit';
import * as fc from 'fast-check';

const KEY: AuditEvent = { by: 'Ada', action: 'key.create', object: 'key:ci', call: 'POST /tokens' };
const SUBMIT: AuditEvent = { by: 'app', action: 'task.submit', call: 'POST /tasks' };
const EMPTY: AuditIndex = { origin: 'o', nextPage: 0, sections: {} };

const entryAt = (at: number, more: Partial<AuditEvent> = {}, id = `e${at}`) =>
  toAuditEntry({ ...KEY, ...more }, { id, firstAt: at, lastAt: at });
const sumTimes = (entries: readonly AuditEntry[]) => entries.reduce((sum, { times }) => sum + times, 0);

describe('an entry', () => {
  test('omits the terms of a search, also from details that are truncated', () => {
    const filter = { text: ['4111 1111'], queue: ['mail'] };
    expect(entryAt(1, { about: { filter } }).about).toEqual({ filter: { text: '[omitted]', queue: ['mail'] } });
    const long = entryAt(1, { about: { filter: { ...filter, host: 'x'.repeat(5_000) } } });
    expect(JSON.stringify(long)).not.toContain('4111');
  });

  test('has a bounded size and survives its encoding, whatever its text', async () => {
    const text = fc.string({ unit: 'binary', maxLength: 3_000, size: 'max' });
    await fc.assert(
      fc.property(text, text, (by, detail) => {
        const entry = entryAt(1, { by, object: detail, about: { detail } });
        expect(decodeAuditEntries(encodeAuditEntries([entry]))).toEqual([entry]);
        expect(encodeAuditEntries([entry]).length).toBeLessThan(12_000);
      }),
      { numRuns: 30 },
    );
  });

  test('from a producer cannot pass for a verified one, take its id or choose its time', () => {
    const forged = { ...entryAt(9e12), category: 'access' as const };
    expect(distrust(forged, 5)).toMatchObject({
      id: 'c-e9000000000000',
      category: 'unverified',
      unverified: true,
      firstAt: 5,
    });
  });

  test.each([
    ['PATCH /queues/{name}', { queue: 'q', paused: {} }, { action: 'queue.pause', object: 'queue:q' }],
    ['PATCH /queues/{name}', { queue: 'q', paused: false }, { action: 'queue.resume', object: 'queue:q' }],
    ['POST /tasks', { command: 'rm' }, { action: 'command.submit', object: 'command:rm' }],
    ['POST /tasks/change', { do: 'delete' }, { action: 'tasks.delete' }],
    ['POST /browser/signals/{name}', { name: 'go' }, { action: 'task.signal' }],
    ['GET /tasks', {}, { action: 'api.request' }],
  ])('of %s with %j is described as %j', (call, about, expected) => {
    expect(describeRoute(call, about)).toEqual(expected);
  });
});

describe('AuditTally', () => {
  test('counts alternating submits in one entry each, and keeps the id for a later version', () => {
    const tally = new AuditTally('w');
    for (let at = 0; at < 10_000; at += 1) tally.add({ ...SUBMIT, object: `handler:${at % 2}` }, at);
    const stored = tally.unwritten;
    expect(stored.map(({ times }) => times)).toEqual([5_000, 5_000]);
    tally.add({ ...SUBMIT, object: 'handler:0' }, 10_000);
    tally.remove(stored);
    expect(tally.unwritten).toMatchObject([{ id: stored[0]?.id, times: 5_001, firstAt: 0, lastAt: 10_000 }]);
  });

  test('bounds the counters of refusals from many addresses and callers, and loses no count', () => {
    const tally = new AuditTally('w');
    for (let at = 0; at < 5_000; at += 1)
      tally.add({ ...KEY, by: `k${at}`, address: `::${at}`, outcome: 'refused' }, 1);
    expect([tally.unwritten.length, sumTimes(tally.unwritten)]).toEqual([2 * COUNTERS_MAX + 1, 5_000]);
  });

  test('reports what it has no room for as a gap, and still takes the entries of other categories', () => {
    const tally = new AuditTally('w');
    const count = Math.ceil(UNWRITTEN_BYTES_MAX / 1_000);
    const about = { padding: 'x'.repeat(1_000) };
    for (let at = 0; at < count; at += 1) tally.add({ ...KEY, action: 'task.cancel', object: `task:${at}`, about }, at);
    tally.add(KEY, count);
    const of = (category: string) => tally.unwritten.filter((entry) => entry.category === category);
    expect(of('gaps')).toMatchObject([{ reason: 'writer_overflow', about: { entries: count - of('tasks').length } }]);
    expect(of('access')).toHaveLength(1);
    tally.remove(tally.unwritten);
    expect(tally.isEmpty).toBe(true);
  });
});

describe('planEviction()', () => {
  const budget = { recentBytes: 400_000, backlogBytes: 800_000 };
  const about = { padding: 'x'.repeat(1_900) };
  const flood = (category: AuditEntry['category'], count: number) =>
    Array.from({ length: count }, (_, at) => ({ ...entryAt(at, { about }), category }));
  const measure = (index: AuditIndex) =>
    listSections(index)
      .flatMap(([, { pages }]) => pages)
      .reduce((sum, { bytes }) => sum + bytes, 0);

  test('keeps a small category under any floods, stays within the budget, and accounts for every entry', async () => {
    const noise = fc.constantFrom(...AUDIT_CATEGORIES.filter((name) => name !== 'access'));
    await fc.assert(
      fc.property(fc.array(fc.tuple(noise, fc.nat(200)), { maxLength: 12 }), fc.boolean(), (floods, hasHistory) => {
        let { index } = planAppend(EMPTY, [entryAt(0)]);
        for (const [category, count] of floods)
          index = planEviction(planAppend(index, flood(category, count)).index, hasHistory ? undefined : 'all', budget);
        expect(index.sections.access).toMatchObject({ dropped: 0, pages: [{ entries: 1 }] });
        expect(measure(index)).toBeLessThanOrEqual(hasHistory ? budget.backlogBytes : budget.recentBytes);
        const counted = listSections(index).flatMap(([, one]) => [
          one.dropped,
          ...one.pages.map(({ entries }) => entries),
        ]);
        expect(counted.reduce((a, b) => a + b)).toBe(floods.reduce((sum, [, count]) => sum + count, 1));
      }),
      { numRuns: 25 },
    );
  });

  test('keeps the entries that history lacks, unless its cursor belongs to these numbers', () => {
    const { index } = planAppend(EMPTY, flood('signals', 300));
    const dropped = (origin: string) =>
      planEviction(index, { origin, counts: { signals: 300 } }, budget).sections.signals?.dropped;
    expect(dropped('earlier')).toBe(0);
    expect(dropped('o')).toBeGreaterThan(100);
  });
});

describe('a query', () => {
  test('matches names in any case, objects with or without their kind, and the subjects of actions', () => {
    const entry = entryAt(5);
    const matching = [
      { by: ' ada ' },
      { object: 'KEY:ci' },
      { object: 'ci' },
      { by: 'AD' },
      { object: 'c' },
      { action: expandAction('Key.*') },
      { since: 5 },
    ];
    const others = [
      { by: 'adam' },
      { address: '10.' },
      { object: 'key:c' },
      { object: 'queue:ci' },
      { action: expandAction('role') },
      { until: 5 },
      { before: entry },
    ];
    expect([...matching, ...others].map((query) => toMatcher(query)(entry))).toEqual([
      ...matching.map(() => true),
      ...others.map(() => false),
    ]);
  });

  test('pages through overlapping sources that stop early, and returns each entry once, in order', async () => {
    const stored = fc.array(fc.tuple(fc.nat(5), fc.constantFrom([0], [1], [0, 1])), { maxLength: 40 });
    await fc.assert(
      fc.property(stored, fc.integer({ min: 1, max: 5 }), fc.integer({ min: 1, max: 5 }), (rows, limit, scanned) => {
        const all = rows.map(([at, sources], id) => ({ ...entryAt(at, {}, `e${id}`), sources })).sort(newestFirst);
        const seen: string[] = [];
        let before: AuditListing['next'];
        do {
          const listings = [0, 1].map((source): AuditListing => {
            const rest = all
              .filter(({ sources }) => sources.some((one) => one === source))
              .filter(toMatcher({ before }));
            const entries = rest.slice(0, scanned + source);
            return rest.length > entries.length ? { entries, next: entries.at(-1) as AuditEntry } : { entries };
          });
          const page = mergeListings(listings, limit);
          seen.push(...page.entries.map(({ id }) => id));
          before = page.next;
        } while (before !== undefined);
        expect(seen).toEqual(all.map(({ id }) => id));
      }),
    );
  });
});

test('an entry does not keep an API key that was given as a name', () => {
  const name = `reeve_${'aB3-_'.repeat(9).slice(2)}`;
  const event = {
    by: 'ada',
    action: 'key.revoke',
    object: `key:${name}`,
    call: 'reeve token revoke',
    about: { name },
  } as const;
  expect(JSON.stringify(toAuditEntry(event, { id: '1', firstAt: 0, lastAt: 0 }))).not.toContain('aB3');
});
