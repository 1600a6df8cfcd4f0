import { beforeAll, expect, jest, test } from '@jest/globals';
import { initialise } from '@reeve/task-store';
import { encodeSpec, findValue, SPEC_DEFAULTS, type TaskId } from '@reeve/tasks';
import { atTestEnd } from '@reeve/testkit';
import { SpecReader } from '../src/scheduling/spec-reader.ts';
import { newId, RestartableCoordinator, Stage } from './stage.ts';

const coordinator = new RestartableCoordinator();

beforeAll(async () => {
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
});

/** On one line, as version 1.2 writes it, so that a read downloads the payload. */
function encodeLarge(queue: string): Buffer {
  const work = { kind: 'handler', handler: 'import', payload: 'x'.repeat(200_000) } as const;
  return Buffer.from(String(encodeSpec({ ...SPEC_DEFAULTS, work, queue, submittedAt: 1 })).replace('\n', ''));
}

async function withBacklog(root: string) {
  const { client, layout } = await Stage.open(coordinator, root);
  await initialise(client, layout);
  const taskIds = Array.from({ length: 20 }, () => newId());
  await Promise.all(taskIds.map((taskId) => client.create(layout.task(taskId), encodeLarge('old'))));
  return { client, layout, taskIds, reader: new SpecReader(client, layout) };
}

const toUnread = (taskId: TaskId) => ({ taskId, requirements: undefined, retryUnread: false });

test('readTasks() stops after about 1 MiB, and the next call continues there', async () => {
  const { taskIds, reader } = await withBacklog('/continues');
  const countRead = async () => (await reader.readTasks(taskIds.map(toUnread))).filter(({ spec }) => spec).length;
  expect([await countRead(), await countRead()]).toEqual([6, 12]);
  expect(reader.batchSize).toBe(10);
});

test('a spec that was read before is read again only if it has been written since', async () => {
  const { client, layout, taskIds, reader } = await withBacklog('/rewritten');
  for (let read = 0; read < taskIds.length;)
    read += (await reader.readTasks(taskIds.slice(read).map(toUnread))).filter(({ spec }) => spec).length;
  const [moved, resubmitted, deleted] = taskIds.map((taskId) => layout.task(taskId)) as [string, string, string];
  await client.setData(moved, encodeLarge('new'));
  await client.delete(resubmitted);
  await client.create(resubmitted, encodeLarge('new'));
  await client.delete(deleted);
  const multiRead = jest.spyOn(client, 'multiRead');
  const found = await reader.readTasks(taskIds.map(toUnread));
  const queues = found.map(({ spec }) => findValue(spec)?.queue);
  expect(queues).toEqual(['new', 'new', undefined, ...taskIds.slice(3).map(() => 'old')]);
  expect(multiRead.mock.calls.flatMap(([parts]) => parts.map(({ path }) => path))).toEqual([
    moved,
    resubmitted,
    deleted,
  ]);
});
