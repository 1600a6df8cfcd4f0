import { expect, test } from '@jest/globals';
import { HistoryBuilder } from '../history-builder.ts';

const LATER = { atMs: 1_000, position: 1_000 };

test.each([
  [8, []],
  [8.5, ['oversubscribed']],
])('two tasks with %d CPUs each on one worker break the rules %j', (cpu, rules) => {
  const h = new HistoryBuilder();
  for (const id of ['a', 'b']) h.submit(id, { needs: { cpu } });
  const fences = [h.assign('a'), h.assign('b')];
  for (const [at, id] of ['a', 'b'].entries()) h.succeed(id, fences[at]);
  expect(h.brokenRules()).toEqual(rules);
});

test.each([
  ['1', []],
  ['0', ['devices']],
])('two attempts at once with the GPUs 0 and %s break the rules %j', (second, rules) => {
  const h = new HistoryBuilder();
  for (const [id, gpu] of Object.entries({ a: '0', b: second })) {
    h.submit(id, { needs: { gpu: 1 } });
    const fence = h.assign(id);
    h.attempt(id, fence, { gpus: [gpu], end: LATER });
    h.finish(id, { outcome: 'succeeded', result: `fence ${fence}` });
  }
  expect(h.brokenRules()).toEqual(rules);
});
