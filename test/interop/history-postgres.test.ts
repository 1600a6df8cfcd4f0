import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { runHistory } from '@reeve/history';
import { HistoryStore } from '@reeve/task-store';
import { Layout } from '@reeve/tasks';
import { atTestEnd, eventually, startFaultProxy } from '@reeve/testkit';
import pg from 'pg';
import { finish, startCoordinator } from '../../apps/history/test/cluster.ts';
import { testDatabaseContract } from '../../apps/history/test/database-contract.ts';
import { makeRun } from '../../apps/history/test/runs.ts';
import { describeWith } from './foreign-cases.ts';
import { POSTGRES, startPostgres } from './postgres.ts';

jest.setTimeout(120_000);

describeWith('postgresql', POSTGRES)('history on PostgreSQL', () => {
  let port: number;
  const toUrl = (at: number, database: string) => `postgres://postgres@127.0.0.1:${at}/${database}`;

  beforeAll(async () => {
    port = await startPostgres();
  });

  describe('the database contract', () => {
    testDatabaseContract(async () => ({ kind: 'postgres', url: toUrl(port, 'postgres') }));
  });

  test('two processes both answer, survive a database outage, and hand over archiving', async () => {
    const admin = new pg.Client(toUrl(port, 'postgres'));
    await admin.connect();
    await admin.query('CREATE DATABASE shared').finally(() => admin.end());
    const [coordinator, proxy] = [await startCoordinator(), await startFaultProxy(port)];
    const database = { kind: 'postgres', url: toUrl(proxy.port, 'shared') } as const;
    const options = { connect: `127.0.0.1:${coordinator.port}`, database };
    const [first, second] = [await runHistory(options), await runHistory(options)];
    atTestEnd(async () => void (await Promise.all([first.stop(), second.stop()])));
    const [store, layout] = [new HistoryStore(coordinator.client, '/reeve'), new Layout()];
    const request = { method: 'POST', body: '{}', headers: { authorization: `Bearer ${(await store.read())?.token}` } };
    const ask = async () => (await fetch(`${second.address}/v1/namespaces/default/status`, request)).json();
    const holds = (runs: number) =>
      eventually(async () => ((await ask()) as { runs?: number }).runs === runs, { what: `${runs} runs are archived` });

    await finish(coordinator.client, layout, [makeRun(1)]);
    await holds(1);
    expect(await ask()).toMatchObject({ role: 'standby' });

    await proxy.refuse();
    await finish(coordinator.client, layout, [makeRun(2)]);
    await eventually(async () => (await store.read())?.problem, { what: 'the outage is reported' });
    expect(await ask()).toMatchObject({ code: 'database_unavailable' });
    expect((await fetch(`${first.address}/healthz`)).status).toBe(503);
    await proxy.accept();
    await holds(2);
    await eventually(async () => (await store.read())?.problem === undefined, { what: 'the problem is cleared' });

    await first.stop();
    await finish(coordinator.client, layout, [makeRun(3)]);
    await holds(3);
    expect(await ask()).toMatchObject({ role: 'archiver' });
  });
});
