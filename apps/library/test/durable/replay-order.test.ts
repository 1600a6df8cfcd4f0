import { describe, expect, test } from '@jest/globals';
import { TEST_SEED } from '@reeve/testkit';
import { runProgram } from '../generated-programs.ts';

const PROGRAMS = 200;

async function checkProgram(seed: number) {
  const { outcome, error, passes, steps } = await runProgram(seed);
  let longest: readonly string[] = [];
  for (const seen of passes) {
    // A crash may cut a pass short.
    const length = Math.min(seen.length, longest.length);
    expect({ seed, seen: seen.slice(0, length) }).toEqual({ seed, seen: longest.slice(0, length) });
    if (seen.length > longest.length) longest = seen;
  }
  expect({ seed, last: passes.at(-1) }).toEqual({ seed, last: longest });
  expect({ seed, error: outcome === 'failed' && error }).toEqual({ seed, error: false });
  expect({ seed, unfinished: steps.filter(({ state }) => state === 'pending') }).toEqual({ seed, unfinished: [] });
  return { outcome, passes };
}

describe('a generated program', () => {
  test('sees on every replay what the pass before it saw, in the same order', async () => {
    const outcomes = new Set<string>();
    let replays = 0;
    for (let index = 0; index < PROGRAMS; index += 1) {
      const seed = TEST_SEED * 1_000_000 + index;
      const { outcome, passes } = await checkProgram(seed);
      outcomes.add(outcome);
      replays += passes.length - 1;
    }
    expect(outcomes).toEqual(new Set(['succeeded', 'cancelled']));
    expect(replays).toBeGreaterThan(2 * PROGRAMS);
  }, 300_000);
});
