import { describe, expect, test } from '@jest/globals';
import { ConfigState } from '../src/model/config-state.ts';
import type { Head, RolloutRecord } from '../src/model/records.ts';
import type { FollowerIdentity } from '../src/model/stage.ts';

const self: FollowerIdentity = { id: 'host-1', labels: { zone: 'a' } };

function headOf(revision: number, previous: Head['previous'], parts: Partial<Head> = {}): Head {
  return { revision, previous, entries: [], rollouts: [], author: 'ada', ...parts };
}

function rolloutOf(parts: Partial<RolloutRecord>): RolloutRecord {
  const entries = [{ key: 'a/x', value: 'new' }];
  return { id: 'r', begun: 2, scopes: ['a'], stage: {}, entries, author: 'ada', ...parts };
}

/** A state loaded from a snapshot that has `a/x` at version 1. */
function known(follows: readonly string[] = ['a'], who = self): ConfigState {
  const configState = new ConfigState(who, follows);
  const heads = new Map([['a', headOf(1, { a: 0 })]]);
  configState.replace({ heads, values: new Map([['a/x', { value: 'old', version: 1 }]]) });
  return configState;
}

describe('ConfigState', () => {
  test('applies the next change in sequence', () => {
    const configState = known();
    const entries = [{ key: 'a/x' }, { key: 'a/y', value: null }];
    expect(configState.take('a', headOf(2, { a: 1 }, { entries }))).toEqual([
      { key: 'a/x', before: 'old', after: undefined },
      { key: 'a/y', before: undefined, after: null },
    ]);
    expect([...configState.values]).toEqual([['a/y', { value: null, version: 2 }]]);
  });

  test('applies a multi-scope change only once', () => {
    const configState = known(['a', 'b']);
    expect(configState.take('b', undefined)).toBe('gap');
    configState.replace({
      heads: new Map([
        ['a', headOf(1, {})],
        ['b', undefined],
      ]),
      values: new Map(),
    });
    const head = headOf(
      2,
      { a: 1, b: 0 },
      {
        entries: [
          { key: 'a/x', value: 1 },
          { key: 'b/x', value: 1 },
        ],
      },
    );
    expect(configState.take('b', head)).toHaveLength(2);
    expect(configState.take('a', head)).toEqual([]);
  });

  test.each([
    ['an earlier change was missed', headOf(3, { a: 2 })],
    ['the scope is gone', undefined],
    ['the scope was recreated', headOf(1 + 1, { a: 0 })],
  ])('reports a gap when %s', (_what, head) => {
    const configState = known();
    expect(configState.take('a', head)).toBe('gap');
    expect(configState.values.get('a/x')?.value).toBe('old');
  });

  test('reports a gap for a missed change only in scopes that it follows', () => {
    const head = headOf(9, { a: 1, b: 7 });
    expect(known(['a', 'b']).take('a', head)).toBe('gap');
    expect(known(['a']).take('a', head)).toEqual([]);
  });

  test('accepts a new scope when following all keys', () => {
    const head = headOf(2, { a: 1, new: 0 }, { entries: [{ key: 'new/x', value: 1 }] });
    expect(known([]).take('a', head)).toEqual([{ key: 'new/x', before: undefined, after: 1 }]);
  });

  test('overlays rollout values, and reverts when the rollout no longer selects it', () => {
    const configState = known();
    expect(
      configState.take('a', headOf(2, { a: 1 }, { rollouts: [rolloutOf({ stage: { labels: { zone: 'a' } } })] })),
    ).toEqual([{ key: 'a/x', before: 'old', after: 'new' }]);
    expect([configState.reached, configState.values.get('a/x')?.version]).toEqual([['r'], 2]);
    const elsewhere = [rolloutOf({ stage: { labels: { zone: 'b' } } })];
    expect(configState.take('a', headOf(3, { a: 2 }, { rollouts: elsewhere }))).toEqual([
      { key: 'a/x', before: 'new', after: 'old' },
    ]);
    expect(configState.reached).toEqual([]);
  });

  test('selects about the requested share, and larger shares include smaller ones', () => {
    const stages = [0.1, 0.5, 1].map((share) => {
      const reached = Array.from({ length: 1_000 }, (_, i) => known(['a'], { id: `host-${i}`, labels: {} })).map(
        (configState) => {
          configState.take('a', headOf(2, { a: 1 }, { rollouts: [rolloutOf({ stage: { share } })] }));
          return configState.reached.length === 1;
        },
      );
      return reached;
    });
    const [tenth = [], half = [], all = []] = stages;
    expect(tenth.every((isIn, i) => !isIn || half[i])).toBe(true);
    expect(tenth.filter(Boolean).length).toBeGreaterThan(60);
    expect(tenth.filter(Boolean).length).toBeLessThan(140);
    expect(all.every(Boolean)).toBe(true);
  });

  test('reports no change when the same value is republished', () => {
    const configState = known();
    expect(configState.take('a', headOf(2, { a: 1 }, { entries: [{ key: 'a/x', value: 'old' }] }))).toEqual([]);
    expect(configState.values.get('a/x')?.version).toBe(2);
  });
});
