import { expect, test } from '@jest/globals';
import type { TaskId } from '@reeve/sdk';
import { HistoryBuilder } from './history-builder.ts';

/** Writes a correct history, or with `bug` the same history with one mistake. */
type Scenario = (h: HistoryBuilder, bug: boolean) => void;

const LATER = { atMs: 1_000, position: 1_000 };

function runShards(h: HistoryBuilder, indexes: readonly number[], listed = indexes.length): void {
  h.submit('all', { work: { kind: 'handler', handler: 'workflow:shards:work', payload: {} } });
  const results = indexes.map((index, at) => {
    h.submit(`s${at}`, { parent: 'all' as TaskId, tags: { item: `${index}` }, shard: { index, count: 2 } });
    const fence = h.assign(`s${at}`);
    h.attempt(`s${at}`, fence, { shard: index });
    h.finish(`s${at}`, { outcome: 'succeeded', result: `fence ${fence}` });
    return `fence ${fence}`;
  });
  h.finishAsPrimary('all', { outcome: 'succeeded', result: results.slice(0, listed) });
}

test.each<[rule: string, mistake: string, Scenario]>([
  [
    'started-and-expired',
    'an expired task that ran',
    (h, bug) => {
      h.submit('a', { startWithinMs: 1 });
      const fence = h.assign('a');
      if (bug) h.attempt('a', fence);
      h.finish('a', { outcome: 'expired' });
    },
  ],
  [
    'deadline-early',
    'a task that expires before its time',
    (h, bug) => {
      h.submit('a', { startWithinMs: bug ? 5_000 : 1 });
      h.finishAsPrimary('a', { outcome: 'expired' });
    },
  ],
  [
    'oversubscribed',
    'two tasks that exceed the CPUs of their worker',
    (h, bug) => {
      for (const id of ['a', 'b']) h.submit(id, { needs: { cpu: bug ? 8.5 : 8 } });
      const fences = [h.assign('a'), h.assign('b')];
      for (const [at, id] of ['a', 'b'].entries()) h.succeed(id, fences[at]);
    },
  ],
  [
    'devices',
    'a GPU in two attempts at once',
    (h, bug) => {
      for (const [id, gpu] of Object.entries({ a: '0', b: bug ? '0' : '1' })) {
        h.submit(id, { needs: { gpu: 1 } });
        const fence = h.assign(id);
        h.attempt(id, fence, { gpus: [gpu], end: LATER });
        h.finish(id, { outcome: 'succeeded', result: `fence ${fence}` });
      }
    },
  ],
  ['fan-out', 'a shard with two results', (h, bug) => runShards(h, bug ? [0, 1, 1] : [0, 1], 2)],
  ['fan-out', 'a shard without a result', (h, bug) => runShards(h, bug ? [0] : [0, 1])],
])('the rule %s finds %s', (rule, _, scenario) => {
  const broken = [false, true].map((bug) => {
    const history = new HistoryBuilder();
    scenario(history, bug);
    return history.brokenRules();
  });
  expect(broken).toEqual([[], [rule]]);
});
