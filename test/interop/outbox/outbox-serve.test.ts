import { expect, jest, test } from '@jest/globals';
import { runWorker } from '@reeve/library';
import { outboxRow } from '@reeve/sdk-core/outbox';
import { atTestEnd } from '@reeve/testkit';
import { describeWith } from '../foreign-cases.ts';
import { POSTGRES } from '../postgres.ts';
import { Database, PASSWORD, startServer } from './outbox-stage.ts';

jest.setTimeout(120_000);

describeWith('postgresql', POSTGRES)('reeve serve', () => {
  test('relays a committed row', async () => {
    const database = await Database.start('postgres');
    await database.createTables();
    const row = await outboxRow('echo', 'hello');
    await database.insert([row]);
    const config = { history: false, console: false, outbox: { name: 'shop', poll: '20ms' } };
    const server = await startServer(config, { REEVE_OUTBOX_DATABASE: database.url });
    const worker = await runWorker({
      connect: server.connect,
      handlers: { echo: (payload: unknown) => payload },
      signals: [],
    });
    atTestEnd(() => worker.stop());
    expect(await server.reeve.task(row.id).result()).toBe('hello');
    expect(server.process.stderr).not.toContain(PASSWORD);
  });
});
