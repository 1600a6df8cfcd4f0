import { describe, expect, test } from '@jest/globals';
import { containsMask, findPathProblem, MASK, maskValue, SensitiveHandlers } from '../src/index.ts';

const mask = (value: unknown, ...paths: string[]) =>
  maskValue(
    value,
    paths.map((path) => path.split('.')),
  );

describe('maskValue()', () => {
  test.each([
    ['a subtree', { card: { n: 1 }, id: 2 }, 'card', { card: MASK, id: 2 }],
    ['every item', [{ a: [[{ b: 1 }], { b: 2, c: 3 }] }], 'a.b', [{ a: [[{ b: MASK }], { b: MASK, c: 3 }] }]],
    [
      'every key',
      { by: { x: { iban: 1 }, y: { iban: 0 } } },
      'by.*.iban',
      { by: { x: { iban: MASK }, y: { iban: MASK } } },
    ],
    ['items under *', { by: [{ iban: 1 }] }, 'by.*.iban', { by: [{ iban: MASK }] }],
    ['beside __proto__', JSON.parse('{"__proto__":1,"a":1}'), 'a', JSON.parse(`{"__proto__":1,"a":"${MASK}"}`)],
  ])('masks %s', (_, value, path, expected) => {
    expect(JSON.stringify(mask(value, path))).toBe(JSON.stringify(expected));
    expect([containsMask(value), containsMask(expected)]).toEqual([false, true]);
  });

  test('returns the same object if it has none of the paths', () => {
    const value = { card: null, user: 'ada', list: [{ card: 1 }] };
    expect(mask(value, 'card', 'user.email', 'constructor')).toBe(value);
  });
});

test.each([
  '',
  'a..b',
  '.a',
  'a[0].b',
  'a[].b',
  'a.0.b',
  '$.a',
  '/a/b',
  'a, b',
  ' a',
  'a*',
  'a.**',
  'a\n',
  'a'.repeat(201),
])('findPathProblem() refuses %j', (path) =>
  expect(findPathProblem(['card', 'größe.*.first name', path])?.message).toContain(JSON.stringify(path.slice(0, 200))),
);

describe('SensitiveHandlers.findMasks()', () => {
  const handlers = new SensitiveHandlers({ charge: ['card'] });
  const toWork = (handler: string, payload: unknown) => ({ kind: 'handler', handler, payload }) as const;
  const show = (workflow: object, input: unknown, result: unknown, name = 'workflow:w') => {
    const masks = handlers.findMasks({ work: toWork(name, { workflow, input }) });
    const payload = maskValue({ workflow, input }, masks?.payload ?? []) as { input: unknown; workflow: unknown };
    return { ...payload, result: maskValue(result, masks?.result ?? []) };
  };
  const charge = (payload?: unknown) => ({ handler: 'charge', payload });

  test('combines the paths of the spec, the handler and a fallback handler', () => {
    const all = new SensitiveHandlers({ charge: ['card'], '*': ['token'] });
    const { payload } = all.findMasks({ work: toWork('charge', null), sensitive: ['a.b'] }) ?? {};
    expect(payload).toEqual([['card'], ['token'], ['a', 'b']]);
    expect(handlers.findMasks({ work: toWork('constructor', null) })).toBeUndefined();
  });

  test("follows references to a workflow's input and result", () => {
    const steps = {
      one: { task: charge({ card: { $from: 'input.cards.0' } }) },
      many: { task: charge(), each: { $from: 'input.orders' } },
    };
    const result = { all: { $from: 'many' }, last: { $from: 'one.card.last' }, id: { $from: 'input.id' } };
    const input = { id: 1, cards: [1], orders: [{ card: 1, id: 1 }] };
    expect(show({ steps, result }, input, { all: [{ card: 1, id: 1 }], last: 1, id: 1 })).toEqual({
      workflow: { steps, result },
      input: { id: 1, cards: MASK, orders: [{ card: MASK, id: 1 }] },
      result: { all: [{ card: MASK, id: 1 }], last: MASK, id: 1 },
    });
  });

  test('masks the literals and defaults in a definition, also of a nested workflow', () => {
    const inner = { steps: { a: { task: charge({ $from: 'input' }) }, b: { task: charge({ card: 'hidden' }) } } };
    const steps = {
      listed: { task: charge(), each: [{ card: 'hidden' }] },
      fallback: { task: charge({ card: { $from: 'input.a', default: 'hidden' } }) },
      nested: { task: { handler: 'workflow:inner', payload: { workflow: inner, input: { $from: 'input.b' } } } },
    };
    const shown = show({ steps }, { b: { card: 'hidden', id: 1 } }, null);
    expect(JSON.stringify(shown)).not.toContain('hidden');
    expect(shown.input).toEqual({ b: { card: MASK, id: 1 } });
  });

  test('masks the result of a step that feeds a sensitive path', () => {
    const steps = { load: { task: { handler: 'load' } }, undo: { task: charge(), undoes: 'load' } };
    expect(show({ steps, result: { $from: 'load' } }, null, { card: 1 })).toMatchObject({
      result: { card: MASK },
    });
  });

  test.each([
    ['shards', [{ card: 1 }], [{ card: MASK }]],
    [
      'hosts',
      { a: { outcome: 'succeeded', result: { card: 1 } } },
      { a: { outcome: 'succeeded', result: { card: MASK } } },
    ],
  ])('masks the input and the results of %s', (kind, result, masked) => {
    const steps = { [kind]: { task: charge({ $from: 'input' }), each: { $shards: 1 } } };
    expect(show({ steps }, { card: 1 }, result, `workflow:${kind}:charge`)).toMatchObject({
      input: { card: MASK },
      result: masked,
    });
  });

  test('honours the paths of a step', () => {
    const work = toWork('workflow:w', {
      workflow: { steps: { a: { task: { ...charge({ pin: 1 }), sensitive: ['pin'] } } } },
    });
    expect(new SensitiveHandlers().findMasks({ work })?.payload).toEqual([
      ['workflow', 'steps', 'a', 'task', 'payload', 'pin'],
    ]);
  });
});
