import { expect, test } from '@jest/globals';
import { handler, type RunContext } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { startReeve } from '../../src/testing.ts';

const HOUR_MS = 3_600_000;

test("a child has its own retain, or else its handler's, or else its parent's", async () => {
  const run = async (_: null, { submit }: RunContext) => {
    const children = [await submit('plain', null, { retain: '1h' }), await submit('declaring'), await submit('plain')];
    return children.map(({ taskId }) => taskId);
  };
  const handlers = {
    plain: () => {},
    declaring: handler({ defaults: { retain: '2h' }, run: () => {} }),
    parent: handler({ defaults: { retain: '3h' }, run }),
  };
  const started = await startReeve({ handlers });
  atTestEnd(() => started.stop());
  const { reeve } = started;
  const taskIds = (await (await reeve.submit('parent')).result()) as readonly string[];
  const statuses = await Promise.all(taskIds.map((taskId) => reeve.task(taskId).finished()));
  expect(statuses.map(({ retainMs }) => retainMs)).toEqual([HOUR_MS, 2 * HOUR_MS, 3 * HOUR_MS]);
});
