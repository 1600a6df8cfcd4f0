import { expect, test } from '@jest/globals';
import { describeUnjudged, describeWatch } from '../src/fleets/describe-watch.ts';

test.each([
  [{}, 'resumptions of durable tasks from before the deployment'],
  [{ watchMs: 60_000 }, 'all attempts'],
])('describeWatch() with %j names %s', (roll, attempts) => {
  expect(describeWatch(roll)).toBe(`failuresMax still applies to ${attempts}`);
});

function describeAfter(
  attempts: readonly [succeeded: number, failed: number][],
  { roll = {}, watch = {} as object | null },
) {
  const spec = (release: string) => ({
    release,
    labels: {},
    env: {},
    secrets: {},
    roll: { failuresMax: 0.5, ...roll },
  });
  const record = { revisions: [1, 2].map((revision) => ({ revision, spec: spec(`v${revision}`) })) };
  const busy = { succeeded: 500, failed: 0 };
  const workers = [
    { fleet: 'shop', revision: 1, attempts: busy },
    { fleet: 'other', revision: 2, attempts: busy },
    ...attempts.map(([succeeded, failed]) => ({ fleet: 'shop', revision: 2, attempts: { succeeded, failed } })),
  ];
  const fleet = { name: 'shop', record, state: { good: 2, watch: watch ?? undefined } };
  return describeUnjudged(fleet as never, [{ host: 'down' }, { host: 'up', agent: { workers } }] as never);
}

test('describeUnjudged() gives the counts of the new workers if they are too few', () => {
  expect(
    describeAfter(
      [
        [0, 9],
        [1, 9],
      ],
      {},
    ),
  ).toMatch(/reported 19 of the 20 attempts .* 18 failed\. Set roll\.watchMs/);
});

test('describeUnjudged() is silent if the release was judged, is still watched, or has no limit', () => {
  expect(
    describeAfter(
      [
        [10, 0],
        [10, 0],
      ],
      {},
    ),
  ).toBeUndefined();
  expect(describeAfter([[0, 9]], { roll: { watchMs: 60_000 } })).toBeUndefined();
  expect(describeAfter([[0, 9]], { watch: null })).toBeUndefined();
});
