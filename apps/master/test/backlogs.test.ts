import { beforeAll, expect, test } from '@jest/globals';
import { silent } from '@reeve/base';
import { ConfigPublisher } from '@reeve/configuration';
import { NamespaceStore } from '@reeve/task-store';
import { configPath, decodeFullQueues, Layout } from '@reeve/tasks';
import { atTestEnd, eventuallyPasses } from '@reeve/testkit';
import { inspectServer } from '../src/scheduling/server-capacity.ts';
import { openClient, RestartableCoordinator, Stage } from './stage.ts';

const coordinator = new RestartableCoordinator();

beforeAll(async () => {
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
});

test('a primary publishes a full queue until it drains, and withdraws the list with the last maximum', async () => {
  const stage = await Stage.open(coordinator, '/backlogs');
  const config = new ConfigPublisher(stage.client, { path: configPath('/backlogs'), author: 'test' });
  const expectFull = (expected: object | null) =>
    eventuallyPasses(async () => {
      const { data } = await stage.client.getData(stage.layout.fullQueues);
      expect(data && Object.fromEntries(decodeFullQueues(data))).toEqual(expected);
    });
  await stage.master('m');
  await config.publish({ set: { 'backlogs/default': 2, 'backlogs/other': 2 } });
  await stage.submit();
  await expectFull({});
  await stage.submit();
  await expectFull({ default: 2 });
  await stage.worker('w');
  await expectFull({});
  await config.publish({ remove: ['backlogs/default', 'backlogs/other'] });
  await expectFull(null);
});

test('inspectServer() recognizes a coordinator that was too busy to send any event with content', async () => {
  const { client, layout } = await Stage.open(coordinator, '/busy');
  const facts = await inspectServer({ client, layout, suggested: 'zookeeper', maxBacklogs: new Map(), logger: silent });
  expect(facts).toEqual({ server: 'reeve', capacityBytes: expect.any(Number) });
});

test('inspectServer() warns about an unbounded namespace, only on ZooKeeper', async () => {
  await (await openClient(coordinator.address)).create('/chroot', null);
  // A chroot hides the capacity, which ZooKeeper lacks.
  const client = await openClient(`${coordinator.address}/chroot`);
  const store = new NamespaceStore(client, '/warned');
  for (const name of ['free', 'bounded']) await store.create(name);
  await store.limit('bounded', { tasks: 10 });
  const warnings: object[] = [];
  const logger = { ...silent, warn: (facts: object) => void warnings.push(facts) };
  for (const suggested of ['reeve', 'zookeeper'] as const) {
    for (const root of ['/warned', '/warned/namespaces/free', '/warned/namespaces/bounded'])
      await inspectServer({ client, layout: new Layout(root), suggested, maxBacklogs: new Map(), logger });
  }
  expect(warnings).toEqual(['default', 'free'].map((namespace) => ({ event: 'namespace_unbounded', namespace })));
});
