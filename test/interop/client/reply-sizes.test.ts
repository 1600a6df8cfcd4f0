import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { type Client, connect, readMany } from '@reeve/client';
import { ensurePath, Queue } from '@reeve/recipes';
import { AuditLogStore } from '@reeve/task-store/audit';
import { Layout } from '@reeve/tasks';
import { atTestEnd, type Engine, engineKinds } from '@reeve/testkit';
import { ConfigLayout } from '../../../packages/coordination/configuration/src/store/config-layout.ts';
import { ConfigStore } from '../../../packages/coordination/configuration/src/store/config-store.ts';
import { LASTING_MS } from './session-times.ts';

const COUNT = 20;
const LARGE = Buffer.alloc(100_000, 'x');
const numbers = Array.from({ length: COUNT }, (_, at) => at);

describe.each(engineKinds)('on $name, no reply is much larger than 256 KiB', ({ start }) => {
  let engine: Engine;

  beforeAll(async () => {
    engine = await start();
  }, 60_000);

  /** A client that has read nothing yet, and the size of its largest `multiRead` reply. */
  async function open(): Promise<{ client: Client; expectSmallReplies: () => void }> {
    const client = await connect({ servers: engine.address, sessionTimeoutMs: LASTING_MS });
    atTestEnd(() => client.close());
    const multiRead = client.multiRead.bind(client);
    let largest = 0;
    jest.spyOn(client, 'multiRead').mockImplementation(async (parts, options) => {
      const results = await multiRead(parts, options);
      const bytes = results.reduce((sum, one) => sum + ('data' in one ? (one.data?.length ?? 0) : 0), 0);
      largest = Math.max(largest, bytes);
      return results;
    });
    const expectSmallReplies = () => expect([largest >= LARGE.length, largest < 400_000]).toEqual([true, true]);
    return { client, expectSmallReplies };
  }

  async function createLarge(client: Client, folder: string): Promise<readonly string[]> {
    await client.create(folder, null);
    const paths = numbers.map((at) => `${folder}/${at}`);
    await Promise.all(paths.map((path) => client.create(path, LARGE)));
    return paths;
  }

  test('in the first readMany()', async () => {
    const { client, expectSmallReplies } = await open();
    const parts = (await createLarge(client, '/first')).map((path) => ({ op: 'getData', path }) as const);
    expect((await readMany(client, parts)).filter(({ ok }) => ok)).toHaveLength(COUNT);
    expectSmallReplies();
  });

  test('when a configuration is read', async () => {
    const { client, expectSmallReplies } = await open();
    const znodes = await new ConfigStore(client, new ConfigLayout('/config')).read(
      await createLarge(client, '/values'),
    );
    expect(znodes.map((znode) => znode?.data?.length)).toEqual(numbers.map(() => LARGE.length));
    expectSmallReplies();
  });

  test('when a queue claims its items, which keep their order', async () => {
    const { client, expectSmallReplies } = await open();
    const queue = new Queue(client, { path: '/queue' });
    for (const at of numbers) await queue.put(Buffer.concat([Buffer.from([at]), LARGE]));
    const items = await Promise.all(numbers.map(() => queue.take()));
    expect(items.map(({ data }) => data[0])).toEqual(numbers);
    expectSmallReplies();
    await queue.stop();
  });

  test('when the audit log is read', async () => {
    const { client, expectSmallReplies } = await open();
    const layout = new Layout('/audited');
    for (const folder of [
      layout.signalAuditInbox('claimed'),
      layout.auditLog.inbox('claimed'),
      `${layout.root}/audit`,
    ]) {
      await ensurePath(client, folder);
      for (const at of numbers) await client.create(`${folder}/${at}`, LARGE);
    }
    expect((await new AuditLogStore(client, layout).read()).entries).toEqual([]);
    expectSmallReplies();
  });
});
