import { describe, expect, test } from '@jest/globals';
import type { TransactionPart } from '@reeve/client';
import {
  buildClaimedSpec,
  buildClaimParts,
  decideClaim,
  decodeUnique,
  type FoundKey,
  Layout,
  resolveThrottle,
  type UniqueKey,
} from '@reeve/tasks';
import { idOf, specOf } from './fixtures.ts';

const layout = new Layout();
const key = { key: 'k', hash: '0123456789abcdef0123456789abcdef01234567' };

interface Try {
  readonly at: number;
  readonly delay?: number;
}

/** Submits at these seconds; each task runs for one second. Returns each run's start and submission time. */
function runs(unique: Omit<UniqueKey, 'key' | 'hash'>, tries: readonly Try[]): readonly (readonly [number, number])[] {
  const begun: (readonly [number, number])[] = [];
  let waiting: { readonly at: number; readonly submittedAt: number } | undefined;
  let found: FoundKey | undefined;
  const wait = (now: number) => {
    if (waiting === undefined || waiting.at > now) return;
    begun.push([waiting.at, waiting.submittedAt]);
    waiting = undefined;
  };
  for (const [n, { at, delay = 0 }] of tries.entries()) {
    wait(at);
    const beganAt = begun.at(-1)?.[0] ?? -1;
    const task = waiting === undefined ? (at < beganAt + 1 ? 'started' : 'finished') : 'waiting';
    if (found !== undefined) found = { ...found, task };
    const spec = specOf({ submittedAt: at * 1_000, notBefore: (at + delay) * 1_000, unique: { ...key, ...unique } });
    if (decideClaim(unique, found, spec.submittedAt) === 'taken') continue;
    const claim = { taskId: idOf(n), spec, found };
    const written = buildClaimParts(layout, claim).find(({ path }) => path === layout.unique(key.hash));
    waiting = { at: buildClaimedSpec(claim).notBefore / 1_000, submittedAt: at };
    found = { ...resolveThrottle(decodeUnique(dataOf(written)), at * 1_000), task: 'waiting', version: 0, marks: [] };
  }
  wait(Number.POSITIVE_INFINITY);
  return begun;
}

function dataOf(part: TransactionPart | undefined): Buffer | null {
  return part !== undefined && 'data' in part && part.data ? Buffer.from(part.data) : null;
}

describe('deduplicated tasks', () => {
  test('with forMs run at most once per period, which duplicates do not extend', () => {
    const tries = [0, 120, 240, 360].map((at) => ({ at }));
    expect(runs({ forMs: 300_000 }, tries)).toEqual([
      [0, 0],
      [360, 360],
    ]);
  });

  const events = Array.from({ length: 10 }, (_, n) => ({ at: 3 * n, delay: 5 }));

  test('that replace one another run after a quiet period (debounce)', () => {
    expect(runs({ ifTaken: 'replace' }, events)).toEqual([[32, 27]]);
  });

  test('that replace one another run after the maximum debounce wait', () => {
    expect(runs({ ifTaken: 'replace', replaceWithinMs: 20_000 }, events)).toEqual([
      [20, 18],
      [32, 27],
    ]);
  });
});

describe('the predecessor of a debounced task', () => {
  const [holder, earlier] = [idOf(2), idOf(1)];
  const unique = { ...key, while: 'waiting', ifTaken: 'replace', debounceMs: 1, after: idOf(9) } as const;
  const spec = specOf({ unique });
  const held = { taskId: holder, while: 'waiting', version: 1, marks: [] } as const;
  const findRecorded = (found: FoundKey | undefined, retry: { isRetried?: true } = {}) => {
    const [write] = buildClaimParts(layout, { taskId: idOf(3), spec, found, ...retry });
    return decodeUnique(dataOf(write)).after;
  };

  test.each<[string, FoundKey | undefined, string]>([
    ['none for a new key', undefined, 'none'],
    ['a holder that has started', { ...held, task: 'started', after: earlier }, holder],
    ['none after a holder that has run', { ...held, task: 'finished', after: earlier }, 'none'],
    ['that of a replaced holder', { ...held, task: 'waiting', marks: [holder], after: earlier }, earlier],
    ['that of a holder that ended unstarted', { ...held, task: 'finished', marks: [holder], after: earlier }, earlier],
    ['unknown after a holder of an earlier release', { ...held, task: 'finished' }, 'unknown'],
    ['known again once the next holder has started', { ...held, task: 'started', after: 'unknown' }, holder],
  ])('is %s', (_, found, after) => {
    expect(findRecorded(found)).toBe(after);
    expect(buildClaimedSpec({ spec, found }).unique?.after ?? 'unknown').toBe(after);
  });

  test.each<[string, FoundKey | undefined]>([
    ['a deleted key', undefined],
    ['a holder that has run', { ...held, task: 'finished', after: earlier }],
    ['an unstarted holder that follows it', { ...held, task: 'finished', marks: [holder], after: idOf(3) }],
  ])('is the task itself for a manual retry after %s', (_, found) => {
    expect(findRecorded(found, { isRetried: true })).toBe(idOf(3));
  });

  test('is not recorded by a manual retry that may pass a newer task', () => {
    expect(findRecorded({ ...held, task: 'started', after: 'none' }, { isRetried: true })).toBeUndefined();
  });
});
