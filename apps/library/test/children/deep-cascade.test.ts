import { beforeAll, expect, test } from '@jest/globals';
import { handler, type Reeve } from '@reeve/sdk';
import { atTestEnd, eventually } from '@reeve/testkit';
import { startReeve } from '../../src/testing.ts';

let reeve: Reeve;

/** Submits its successor and finishes. No worker serves the last one. */
const link = handler({
  run: async (left: number, context) => {
    await context.submit(left === 0 ? 'unserved' : 'link', left - 1);
  },
});

const supervise = handler({
  run: async (links: number, context) => {
    await context.submit('link', links - 1);
    await (await context.submit('idle', null)).result();
  },
});

beforeAll(async () => {
  const started = await startReeve({ handlers: { link, supervise }, onError: () => {} });
  atTestEnd(() => started.stop());
  ({ reeve } = started);
});

test.each([
  ['twelve finished generations', 12, false],
  ['deleted tasks', 3, true],
])('a cascade passes through %s', async (name, links, isDeleted) => {
  const tags = { name };
  const root = await reeve.submit('supervise', links, { tags });
  const finished = { tags, handler: 'link', state: 'succeeded' } as const;
  await eventually(async () => (await reeve.tasks.count(finished)) === links, { what: 'the chain has ended' });
  if (isDeleted) expect(await reeve.tasks.delete(finished)).toMatchObject({ done: links });
  const { tasks } = await reeve.list({ tags, handler: 'unserved' });
  const last = reeve.task(tasks[0]?.taskId as string);
  await root.cancel({ cascade: true });
  expect(await last.finished({ timeoutMs: 20_000 })).toMatchObject({ outcome: 'cancelled' });
});
