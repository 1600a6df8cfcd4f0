import { describe, expect, test } from '@jest/globals';
import type { TransactionPart } from '@reeve/client';
import {
  buildClaimedSpec,
  buildClaimParts,
  decideClaim,
  decodeUnique,
  type FoundKey,
  Layout,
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
    found = { ...decodeUnique(dataOf(written)), task: 'waiting', version: 0, marks: [] };
  }
  wait(Number.POSITIVE_INFINITY);
  return begun;
}

function dataOf(part: TransactionPart | undefined): Uint8Array | null {
  return part !== undefined && 'data' in part ? (part.data ?? null) : null;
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
