import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { findPatterns } from '../src/data/name-patterns.ts';
import { foldLoops, type Item, listLines, type Part, searchSteps, summarize } from '../src/run/model/step-folds.ts';

const CLOSED = { openFolds: new Set<string>(), keptItems: new Set<string>() };

function toItem(name: string, fields: Partial<Item> = {}): Item {
  return {
    key: name,
    name,
    status: 'succeeded',
    period: { from: 0, to: 1 },
    isStep: true,
    isWait: false,
    failedTries: 0,
    ...fields,
  };
}

const repeat = (count: number, round: (at: number) => string | string[]) =>
  Array.from({ length: count }, (_, at) => round(at + 1)).flat();
const fold = (names: readonly string[]) => foldLoops(names.map((name) => toItem(name)));
const outline = (parts: readonly Part<Item>[]) =>
  parts.map((part) => ('parts' in part ? `${part.name} (${part.items.length})` : part.name));
const expand = (part: Part<Item> | undefined) => (part !== undefined && 'parts' in part ? part.parts : []);
const toLetters = (number: number) => String(number).replace(/\d/g, (digit) => 'abcdefghij'.charAt(Number(digit)));

describe('foldLoops()', () => {
  test.each<[string[], string[]]>([
    [
      ['load', ...repeat(500, (n) => `item-${n}`), 'report'],
      ['load', 'item-* (500)', 'report'],
    ],
    [repeat(300, (n) => [`model-${n}`, `tool:search:call_${toLetters(n)}`]), ['model-*, tool:search:call_* (600)']],
    [
      repeat(20, (n) => [`model ${n}`, `tool ${n % 2 ? 'read' : 'search'} call_x${n}-y`]),
      ['model *, tool read call_*, tool search call_* (40)'],
    ],
    [
      [...repeat(10, (n) => `fetch ${n}`), ...repeat(10, (n) => `mail ${n}`)],
      ['fetch * (10)', 'mail * (10)'],
    ],
    [repeat(60, toLetters), ['* (60)']],
  ])('folds loop %#', (names, expected) => expect(outline(fold(names))).toEqual(expected));

  test('leaves short loops and steps with names of their own', () => {
    const names = [...repeat(7, (n) => `poll ${n}`), ...repeat(20, toLetters)];
    expect(outline(fold(names))).toEqual(names);
  });

  test('divides a long loop into ranges, and nested names by their outer part', () => {
    expect(outline(expand(fold(repeat(100, (n) => `item-${n}`))[0]))).toEqual([
      'item-1 … item-50 (50)',
      'item-51 … item-100 (50)',
    ]);
    const nested = repeat(30, (row) => repeat(2, (page) => `page ${page}/row ${row}`));
    expect(outline(expand(fold(nested)[0]))).toEqual(['page 1 (30)', 'page 2 (30)']);
  });

  test('keeps the key of a fold while its loop grows', () => {
    const keys = [8, 9, 51, 600].map((count) => fold(repeat(count, (n) => `item-${n}`))[0]?.key);
    expect(new Set(keys).size).toBe(1);
  });
});

test('findPatterns() accepts any name', async () => {
  await fc.assert(
    fc.property(fc.array(fc.string({ unit: fc.constantFrom(...'ab1 :/_-.*\n') })), (names) => {
      for (const [at, { scopes }] of findPatterns(names).entries())
        for (const scope of scopes) expect(names[at]?.startsWith(scope)).toBe(true);
    }),
  );
});

describe('listLines()', () => {
  const statuses = [
    'succeeded',
    'succeeded',
    'cancelled',
    'failed',
    'lost',
    'running',
    'retrying',
    'sleeping',
  ] as const;
  const step = fc.record({
    stem: fc.constantFrom('model ', 'tool a ', 'page 1/row ', 'page 2/row '),
    status: fc.constantFrom(...statuses),
  });
  const runs = fc
    .array(step, { maxLength: 200, size: 'max' })
    .map((steps) => steps.map(({ stem, status }, at) => toItem(`${stem}${at}`, { status, isStep: at % 130 !== 0 })));
  const listKeys = (parts: readonly Part<Item>[]): string[] =>
    parts.flatMap((part) => ('parts' in part ? [part.key, ...listKeys(part.parts)] : []));
  const listShown = (items: readonly Item[], openFolds: readonly string[]) =>
    listLines(foldLoops(items), { ...CLOSED, openFolds: new Set(openFolds) }).flatMap((line) =>
      line.kind === 'item' ? line.item.key : [],
    );

  test('shows every step once when all folds are open', async () => {
    await fc.assert(
      fc.property(runs, (items) => {
        const keys = listKeys(foldLoops(items));
        expect(new Set(keys).size).toBe(keys.length);
        expect(listShown(items, keys).sort()).toEqual(items.map(({ key }) => key).sort());
      }),
    );
  });

  test('never hides a failed, running or waiting step, or an attempt', async () => {
    await fc.assert(
      fc.property(runs, fc.iterator(fc.boolean(), { minLength: Number.POSITIVE_INFINITY }), (items, isOpen) => {
        const shown = new Set(
          listShown(
            items,
            listKeys(foldLoops(items)).filter(() => isOpen.next().value),
          ),
        );
        const hidden = items.filter(({ key }) => !shown.has(key));
        expect(hidden.filter(({ status, isStep }) => !isStep || !['succeeded', 'cancelled'].includes(status))).toEqual(
          [],
        );
      }),
    );
  });

  test('keeps a step that the user is reading, and an expired child, but no wait that has timed out', () => {
    const expired = [toItem('n 10', { status: 'expired' }), toItem('n 11', { status: 'expired', isWait: true })];
    const parts = foldLoops([...repeat(9, (n) => `n ${n}`).map((name) => toItem(name)), ...expired]);
    expect(listLines(parts, { ...CLOSED, keptItems: new Set(['n 4']) })).toMatchObject([
      { kind: 'fold' },
      { item: { key: 'n 4' } },
      { item: { key: 'n 10' } },
    ]);
  });
});

const mixed = [
  toItem('Model 1', { period: { from: 0, to: 30 }, failedTries: 2 }),
  toItem('tool search a', { period: { from: 20, to: 50 }, status: 'failed', failedTries: 1 }),
  toItem('approve search', { period: { from: 50 }, status: 'sleeping', isWait: true }),
  toItem('Attempt 1', { isStep: false }),
];

test('summarize() counts states, and the time of parallel steps once', () => {
  const counts = new Map([
    ['failed', 1],
    ['waiting', 1],
    ['succeeded', 1],
    ['retried', 1],
  ]);
  expect(summarize(mixed)).toEqual({ status: 'failed', counts, period: { from: 0, to: undefined }, workMs: 50 });
});

test('summarize() does not count an undone step as cancelled', () => {
  const items = [toItem('reserve', { status: 'cancelled', isUndone: true }), toItem('ship', { status: 'cancelled' })];
  expect(Object.fromEntries(summarize(items).counts)).toEqual({ cancelled: 1, undone: 1 });
});

test.each([
  [{ text: ' mODEL ' }, ['Model 1']],
  [{ text: '"search tool" *' }, ['tool search a']],
  [{ text: 'search', state: 'waiting' }, ['approve search']],
  [{ text: '', state: 'retried' }, ['Model 1']],
  [{ text: '1' }, ['Model 1']],
  [{ text: '(.' }, []],
] as const)('searchSteps() finds %j', (search, names) => {
  expect(searchSteps(mixed, search).map(({ name }) => name)).toEqual(names);
});
