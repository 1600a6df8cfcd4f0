import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { atTestEnd } from '@reeve/testkit';
import { openTable } from '../../../apps/relay/src/run-outbox.ts';
import { describeWith } from '../foreign-cases.ts';
import { POSTGRES } from '../postgres.ts';
import { Database } from './outbox-stage.ts';

jest.setTimeout(60_000);

describeWith('postgresql', POSTGRES)('an outbox table in PostgreSQL', () => {
  const ROW = { seq: 1, id: 'a' };
  let database: Database;
  let schemas = 0;

  beforeAll(async () => {
    database = await Database.start('postgres');
    await database.query('CREATE ROLE relays; CREATE ROLE relay LOGIN IN ROLE relays; CREATE ROLE other');
  });

  /** Creates the tables with one row in a new schema, in which `setUp` then runs. */
  async function open(setUp = '') {
    const schema = `shop${++schemas}`;
    await database.query(`CREATE SCHEMA ${schema}`);
    await database.createTables(`${schema}.reeve_outbox`);
    await database.insert([{ id: ROW.id, request: '{}' }], { table: `${schema}.reeve_outbox` });
    await database.query(`GRANT USAGE ON SCHEMA ${schema} TO relay; GRANT ALL ON ALL TABLES IN SCHEMA ${schema} TO relay;
      SET LOCAL search_path = ${schema}; ${setUp}`);
    return { schema, table: await connect(`schema=${schema}`) };
  }

  async function connect(query: string, name?: string) {
    const table = await openTable({ database: `${database.url}?user=relay&${query}`, ...(name && { table: name }) });
    atTestEnd(() => table.close());
    return table;
  }

  const advising = (text: string) => ({ facts: { advice: expect.stringContaining(text) } });

  test("is in the URL's schema, unless its name has one", async () => {
    const { schema } = await open();
    expect(await (await connect('schema=absent', `${schema}.reeve_outbox`)).count()).toMatchObject([{ rows: 1 }]);
    await database.query(`ALTER SCHEMA ${schema} RENAME TO "My.""shop'"`);
    expect(await (await connect("schema=My.%22shop'")).count()).toMatchObject([{ rows: 1 }]);
    for (const query of ['', 'schema=absent'])
      await expect((await connect(query)).count()).rejects.toMatchObject(advising('--table'));
  });

  describe('with row-level security', () => {
    const secure = (policies: readonly string[], table = 'reeve_outbox') =>
      `ALTER TABLE ${table} ENABLE ROW LEVEL SECURITY;
      ${policies.map((policy, at) => `CREATE POLICY p${at} ON ${table} ${policy};`).join('')}`;

    test.each([
      [[]],
      [['FOR INSERT WITH CHECK (true)']],
      [['TO other USING (true)']],
      [['USING (seq > 1)']],
      [['FOR SELECT USING (true)', 'FOR UPDATE USING (true)']],
      [['USING (true)', 'AS RESTRICTIVE FOR DELETE USING (seq > 1)']],
    ])('fails under the policies %j, which can hide a row', async (policies) => {
      const { table } = await open(secure(policies));
      await expect(table.count()).rejects.toThrow('row-level security');
      await expect(table.remove([ROW])).rejects.toMatchObject(advising('CREATE POLICY'));
    });

    test('fails if the owner can be hidden', async () => {
      const { table } = await open(secure([], 'reeve_outbox_owner'));
      await expect(table.readOwner()).rejects.toThrow('row-level security');
    });

    test.each([
      [['USING (true)']],
      [['TO relays USING (true)', 'USING (seq > 1)', 'AS RESTRICTIVE TO other USING (false)']],
      [['FOR SELECT USING (true)', 'FOR UPDATE USING (true)', 'FOR DELETE TO relay USING (true)']],
    ])('works under the policies %j', async (policies) => {
      const { table } = await open(secure(policies));
      expect(await table.count()).toMatchObject([{ rows: 1 }]);
      await table.remove([ROW]);
      expect(await table.count()).toEqual([]);
    });
  });

  test('remove() fails if the row is still there afterwards', async () => {
    const { table } = await open('CREATE RULE keep AS ON DELETE TO reeve_outbox DO INSTEAD NOTHING');
    await expect(table.remove([ROW])).rejects.toMatchObject(advising('trigger or rule'));
  });
});
