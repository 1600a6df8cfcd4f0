import { expect, test } from '@jest/globals';
import { UniqueStore } from '@reeve/task-store';
import { buckets, NOTICE_QUEUE, type Notice, SUBSCRIPTION_HASH_DIGITS, type TaskId } from '@reeve/tasks';
import { atTestEnd, eventually } from '@reeve/testkit';
import { RestartableCoordinator, Stage } from '../stage.ts';

test('NoticeController notifies the webhook of a task and of each submit that joined it, once each, with its host as the tenant', async () => {
  const coordinator = new RestartableCoordinator();
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
  const stage = await Stage.open(coordinator, '/notices');
  await stage.master('m');
  const worker = await stage.worker('w');
  const taskId = await stage.submit({ notify: 'https://example.com/a' });
  const joined = ['a', 'b', 'b', 'c'].map((name) => ({
    holder: taskId,
    subscription: { url: `https://example.com/${name}`, hash: name.repeat(SUBSCRIPTION_HASH_DIGITS) },
  }));
  await new UniqueStore(stage.client, stage.layout).join(joined);
  await worker.has(taskId);
  await worker.end(taskId);

  const list = async (folder: string) => {
    const results = await stage.client.multiRead(
      buckets.map((bucket) => ({ op: 'getChildren', path: `${folder}/${bucket}` })),
    );
    return results.flatMap((result) => ('children' in result ? (result.children as TaskId[]) : []));
  };
  await eventually(async () => (await list(stage.layout.notices)).length === 0, { what: 'the removal of all markers' });
  const urls = (await stage.store.readSpecs(await list(stage.layout.tasks))).flatMap((spec) =>
    spec.kind === 'found' && spec.value.queue === NOTICE_QUEUE && spec.value.work.kind === 'handler'
      ? [`${spec.value.fairnessKey} ${(spec.value.work.payload as Notice).to}`]
      : [],
  );
  expect(urls.toSorted()).toEqual(['a', 'b', 'c'].map((name) => `example.com https://example.com/${name}`));
});

test('a join of a finished task has its webhook even if the task is deleted before a primary sees the join', async () => {
  const coordinator = new RestartableCoordinator();
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
  const stage = await Stage.open(coordinator, '/late-join');
  const master = await stage.master('m');
  const worker = await stage.worker('w');
  const holder = await stage.submit();
  await worker.has(holder);
  await worker.end(holder);
  await master.stop();

  const { client, layout } = stage;
  const join = { holder, subscription: { url: 'https://example.com/a', hash: 'a'.repeat(SUBSCRIPTION_HASH_DIGITS) } };
  expect(await new UniqueStore(client, layout).join([join, { ...join }])).toEqual(['stored', 'stored']);
  await client.multi([layout.task(holder), layout.status(holder)].map((path) => ({ op: 'delete', path })));

  const listings = await client.multiRead(
    buckets.map((bucket) => ({ op: 'getChildren', path: `${layout.tasks}/${bucket}` })),
  );
  const taskIds = listings.flatMap((result) => ('children' in result ? (result.children as TaskId[]) : []));
  expect(await stage.store.readSpecs(taskIds)).toMatchObject([
    { value: { queue: NOTICE_QUEUE, work: { payload: { to: 'https://example.com/a' } } } },
  ]);
});
