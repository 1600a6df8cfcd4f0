import { expect, test } from '@jest/globals';
import { atTestEnd } from '@reeve/testkit';
import { handler, runWorker } from '../../src/index.ts';
import { startReeve } from '../../src/testing/start-reeve.ts';

test("runWorker() starts the child of a parent while more parents than slots wait behind the handler's limit", async () => {
  const { reeve, connect, stop } = await startReeve({ handlers: { probe: () => {} } });
  atTestEnd(stop);
  const events: string[] = [];
  const parent = handler({
    name: 'parent',
    concurrency: 1,
    run: async (_: unknown, context) => {
      events.push('start');
      await (await context.submit('child')).result();
      events.push('end');
    },
  });
  const tasks = await Promise.all(Array.from({ length: 6 }, () => reeve.submit('parent', null)));
  const worker = await runWorker({ connect, handlers: { parent, child: () => {} }, signals: [], concurrency: 2 });
  await Promise.all(tasks.map((task) => task.result()));
  await worker.stop();
  expect(events).toEqual(tasks.flatMap(() => ['start', 'end']));
});
