import { chownSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { HistoryWriter, openDatabase, runHistory } from '@reeve/history';
import { HistoryStore } from '@reeve/task-store';
import { Layout } from '@reeve/tasks';
import { atTestEnd, CertificateAuthority, eventually, startFaultProxy } from '@reeve/testkit';
import pg from 'pg';
import { HistoryReader } from '../../../apps/history/src/database/history-reader.ts';
import { backUp } from '../../../apps/history/test/backup.ts';
import { checkBlobTables } from '../../../apps/history/test/blob-contract.ts';
import { finish, startCoordinator } from '../../../apps/history/test/cluster.ts';
import { testDatabaseContract } from '../../../apps/history/test/database-contract.ts';
import { checkRestore } from '../../../apps/history/test/restore-contract.ts';
import { idOf, makeRun, range } from '../../../apps/history/test/runs.ts';
import { describeWith } from '../foreign-cases.ts';
import { PGBOUNCER, POSTGRES, startPgBouncer, startPostgres } from '../postgres.ts';

jest.setTimeout(120_000);

describeWith('postgresql', POSTGRES)('history on PostgreSQL', () => {
  let port: number;
  const toUrl = (at: number, database: string) => `postgres://postgres@127.0.0.1:${at}/${database}`;

  const openSession = async (database: string, at = port) => {
    const session = new pg.Client(toUrl(at, database)).on('error', () => {});
    await session.connect();
    atTestEnd(() => session.end());
    return session;
  };
  const open = async (url: string) => {
    const { driver } = await openDatabase({ kind: 'postgres', url });
    atTestEnd(() => driver.close());
    return driver;
  };

  beforeAll(async () => {
    port = await startPostgres();
  });

  describe('the database contract', () => {
    testDatabaseContract(async () => ({ kind: 'postgres', url: toUrl(port, 'postgres') }));
  });

  test('a restore fills the database so that an export returns the same runs', async () => {
    await (await openSession('postgres')).query('CREATE DATABASE restored');
    await checkRestore({ kind: 'postgres', url: toUrl(port, 'restored') });
  });

  test('blobs are stored in chunks, and follow their runs', async () => {
    await (await openSession('postgres')).query('CREATE DATABASE blobs');
    await checkBlobTables({ kind: 'postgres', url: toUrl(port, 'blobs') });
  });

  test.each(['LATIN1', 'WIN1251', 'EUC_JP'])(
    'a database with a publication and the encoding %s stores any text',
    async (encoding) => {
      await (await openSession('postgres')).query(
        `CREATE DATABASE "${encoding}" ENCODING '${encoding}' TEMPLATE template0`,
      );
      const session = await openSession(encoding);
      await session.query('CREATE PUBLICATION everything FOR ALL TABLES');
      const driver = await open(toUrl(port, encoding));
      const [writer, reader, text] = [new HistoryWriter(driver), new HistoryReader(driver, 'a'), '5 € é ж 🙂'];
      const work = { kind: 'handler', handler: text, payload: `${text} \\€ \\u20ac` } as const;
      const runs = [2, 1].map((n) => makeRun(n, { spec: { work, tags: { note: text } } }));
      await writer.claim();
      for (const run of runs)
        await writer.insert('a', [{ ...run, logs: [{ attempt: 1, state: 'complete', bytes: 1, text }] }]);
      expect(await reader.list({ filter: { tag: { note: [text] }, text: ['ж'] }, limit: 5 })).toEqual({ runs });
      for (const search of ['É', 'Ж 🙂', 'u20AC'])
        expect(await reader.list({ filter: { search }, limit: 5 })).toEqual({ runs });
      expect(await reader.list({ filter: { search: 'ж 6' }, limit: 5 })).toEqual({ runs: [] });
      expect(await reader.log({ taskId: idOf(1), run: 0, attempt: 1 })).toMatchObject({ log: { text } });
      const { rows } = await session.query('SELECT value FROM reeve_tags');
      expect(rows[0].value.includes('é')).toBe(encoding === 'LATIN1');
      expect(await writer.eraseNamespace('a')).toBe('done');
    },
  );

  test('a search ignores case in a Turkish database, where the lower case of I is not i', async () => {
    await (await openSession('postgres')).query(
      "CREATE DATABASE turkish LOCALE_PROVIDER icu ICU_LOCALE 'tr' ENCODING 'UTF8' TEMPLATE template0",
    );
    const driver = await open(toUrl(port, 'turkish'));
    const [writer, reader] = [new HistoryWriter(driver), new HistoryReader(driver, 'a')];
    const runs = [makeRun(1, { spec: { tags: { kind: 'INVOICE' } } })];
    await writer.claim();
    await writer.insert('a', runs);
    expect(await reader.list({ filter: { search: 'invoice' }, limit: 5 })).toEqual({ runs });
  });

  test.each([
    ['off', 'on'],
    ['remote_apply', 'remote_apply'],
  ])('with synchronous_commit=%s, statements commit with %s', async (setting, level) => {
    const driver = await open(`${toUrl(port, 'postgres')}?options=-c%20synchronous_commit=${setting}`);
    const text = "SELECT current_setting('synchronous_commit') AS level";
    expect([await driver.query(text), await driver.transaction((sql) => sql.query(text))]).toEqual([
      [{ level }],
      [{ level }],
    ]);
  });

  test('a query that waits for a lock is ended by the server', async () => {
    const [driver, session] = [await open(toUrl(port, 'postgres')), await openSession('postgres')];
    await session.query('BEGIN; LOCK TABLE reeve_runs');
    const query = driver.query('SELECT 1 FROM reeve_runs').finally(() => session.query('ROLLBACK'));
    await expect(query).rejects.toMatchObject({ code: '55P03' });
  });

  test('a URL with several hosts moves on when its server fails, and skips read-only ones', async () => {
    const proxy = await startFaultProxy(port);
    const url = `postgres://postgres@127.0.0.1:${proxy.port},127.0.0.1:${port}/postgres?target_session_attrs=read-write`;
    const driver = await open(url);
    await proxy.refuse();
    await eventually(() => driver.query('SELECT 1').catch(() => undefined), { what: 'the second host answers' });
    await proxy.accept();
    await expect(open(`${url}&options=-c%20default_transaction_read_only=on`)).rejects.toThrow('server is read-only');
  });

  describeWith('pgbouncer', PGBOUNCER)('through PgBouncer in transaction mode', () => {
    test('every statement has its planner settings, and no other client gets them', async () => {
      const pooler = await startPgBouncer(port);
      const driver = await open(toUrl(pooler, 'postgres'));
      const text = "SELECT current_setting('enable_sort') AS sort, CAST(? AS INTEGER) AS n";
      const rows = await Promise.all(range(20).map((n) => driver.query(text, [n])));
      expect(rows.flat()).toEqual(range(20).map((n) => ({ sort: 'off', n })));
      expect((await (await openSession('postgres', pooler)).query('SHOW enable_sort')).rows).toEqual([
        { enable_sort: 'on' },
      ]);
    });
  });

  test('each sslmode encrypts and verifies as it does in psql', async () => {
    const [session, authority] = [await openSession('postgres'), new CertificateAuthority()];
    const isEncrypted = async (query: string) => {
      const { driver } = await openDatabase({ kind: 'postgres', url: `${toUrl(port, 'postgres')}?${query}` });
      const rows = driver.query<{ ssl: boolean }>('SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()');
      return (await rows.finally(() => driver.close()))[0]?.ssl;
    };
    await expect(isEncrypted('sslmode=require')).rejects.toThrow('does not support SSL');
    const { both } = authority.issue({ subject: '/CN=db', hosts: 'DNS:db' });
    const directory = (await session.query('SHOW data_directory')).rows[0].data_directory;
    for (const file of ['server.crt', 'server.key'].map((name) => `${directory}/${name}`)) {
      writeFileSync(file, readFileSync(both), { mode: 0o600 });
      chownSync(file, statSync(directory).uid, -1);
    }
    for (const text of ['ALTER SYSTEM SET ssl = on', 'SELECT pg_reload_conf()']) await session.query(text);
    await eventually(() => isEncrypted(''), { what: 'TLS is preferred' });
    const ca = `sslrootcert=${authority.cert}`;
    for (const query of ['require', `verify-ca&${ca}`, `verify-full&${ca}&host=db&hostaddr=127.0.0.1`])
      expect(await isEncrypted(`sslmode=${query}`)).toBe(true);
    await expect(isEncrypted('channel_binding=require')).rejects.toThrow('offers no channel binding');
    const rules = readFileSync(`${directory}/pg_hba.conf`, 'utf8');
    writeFileSync(`${directory}/pg_hba.conf`, `host all bound all scram-sha-256\n${rules}`);
    for (const text of ["CREATE ROLE bound SUPERUSER LOGIN PASSWORD 'made-up'", 'SELECT pg_reload_conf()'])
      await session.query(text);
    const bound = 'channel_binding=require&user=bound&password=made-up';
    await eventually(() => isEncrypted(bound).catch(() => false), { what: 'the channel is bound' });
    for (const query of [`sslmode=verify-full&${ca}`, 'sslrootcert=system'])
      await expect(isEncrypted(query)).rejects.toMatchObject({
        facts: { advice: expect.stringContaining('sslrootcert') },
      });
  });

  test('two processes both answer, survive a failover that loses commits, and hand over archiving', async () => {
    await (await openSession('postgres')).query('CREATE DATABASE shared');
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

    const restore = await backUp(await open(toUrl(port, 'shared')));
    await finish(coordinator.client, layout, [makeRun(1)]);
    await holds(1);
    expect(await ask()).toMatchObject({ role: 'standby' });

    await proxy.refuse();
    await finish(coordinator.client, layout, [makeRun(2)]);
    await eventually(async () => (await store.read())?.problem, { what: 'the outage is reported' });
    expect(await ask()).toMatchObject({ code: 'database_unavailable' });
    expect((await fetch(`${first.address}/healthz`)).status).toBe(503);
    await restore();
    await proxy.accept();
    await holds(2);
    await eventually(async () => (await store.read())?.problem === undefined, { what: 'the problem is cleared' });

    await first.stop();
    await finish(coordinator.client, layout, [makeRun(3)]);
    await holds(3);
    expect(await ask()).toMatchObject({ role: 'archiver' });
  });
});
