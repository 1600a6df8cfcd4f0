import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { buildScale, listTicks, locate } from '../src/components/time/time-scale.ts';

const DAYS = 3 * 86_400_000;

test('buildScale() cuts an approval of three days between steps of 200 ms', () => {
  const work = [
    { from: 0, to: 200 },
    { from: DAYS, to: DAYS + 200 },
  ];
  const scale = buildScale({ from: 0, to: DAYS + 200 }, { work, marks: [] });
  expect(scale.cuts).toMatchObject([{ from: 200, to: DAYS }]);
  expect(locate(scale, 200)).toBeCloseTo(0.47);
  expect(listTicks(scale).at(-1)).toBe(DAYS);
});

test.each([
  ['a long step', [{ from: 10, to: DAYS }]],
  ['a wait that is shorter than the work', [{ from: 0, to: DAYS * 0.6 }]],
  ['an axis with nothing but a wait', []],
])('buildScale() does not cut %s', (_, work) => {
  expect(buildScale({ from: 0, to: DAYS }, { work, marks: [] }).cuts).toEqual([]);
});

test('locate() keeps the order of times, fills the axis, and draws all work at one scale that no cut makes smaller', async () => {
  const length = fc.oneof(fc.nat(300), fc.nat(20_000), fc.nat(DAYS));
  await fc.assert(
    fc.property(fc.array(fc.tuple(length, fc.nat(10_000)), { maxLength: 60 }), (rounds) => {
      let end = 1;
      const work = rounds.map(([waitMs, workMs]) => {
        end += waitMs + workMs;
        return { from: end - workMs, to: end };
      });
      const scale = buildScale({ from: 0, to: end }, { work, marks: [] });
      const positions = [0, ...work.flatMap(({ from, to }) => [from, to]), end].map((time) => locate(scale, time));
      expect(positions.filter((at, index) => at < (positions[index - 1] ?? 0) - 1e-9)).toEqual([]);
      expect(positions.at(-1)).toBeCloseTo(1, 6);
      expect(scale.sharePerMs).toBeGreaterThanOrEqual(1 / end);
      for (const { from, to } of work)
        expect(locate(scale, to) - locate(scale, from)).toBeCloseTo((to - from) * scale.sharePerMs, 6);
    }),
  );
});
