import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, jest, test } from '@jest/globals';
import { eventuallyPasses, TestProcess, temporaryDirectory, thisBuild } from '@reeve/testkit';
import { succeed } from '../../e2e/backup/site.ts';
import { linkModules } from '../../e2e/documentation/modules.ts';
import { examplesIn } from '../../e2e/documentation/page.ts';
import { describeWith } from '../foreign-cases.ts';
import { POSTGRES } from '../postgres.ts';
import { Database, startServer, WAIT } from './outbox-stage.ts';

jest.setTimeout(180_000);

const JITI = join(thisBuild.directory, 'node_modules/jiti/lib/jiti-cli.mjs');

const read = (page: string) => readFileSync(join(thisBuild.directory, page), 'utf8');

describeWith('postgresql', POSTGRES)('the outbox guide', () => {
  test('runs the committed tasks of pg, Drizzle, Knex and plain SQL, and none of a rollback', async () => {
    const examples = examplesIn('guide', read('docs/guides/integrations/outbox.md')).filter(
      ({ language }) => language === 'ts',
    );
    const [project, database] = [temporaryDirectory(), await Database.start('postgres')];
    linkModules(project);
    writeFileSync(join(project, 'welcome.ts'), examples[0]?.files['welcome.ts'] ?? '');
    writeFileSync(join(project, 'reeve-outbox.ts'), (await succeed(['outbox', 'schema', '--for', 'drizzle'])).schema);
    await database.query((await succeed(['outbox', 'schema'])).schema);
    // The constraint fails a repeated example at its COMMIT, after it has inserted its row.
    await database.query('CREATE TABLE users (email text PRIMARY KEY DEFERRABLE INITIALLY DEFERRED)');
    const server = await startServer({
      history: false,
      console: false,
      handlers: { files: join(project, 'welcome.ts') },
    });
    const env = { REEVE_CONNECT: server.connect, DATABASE_URL: database.url };
    const start = (at: number) => {
      writeFileSync(join(project, `${at}.ts`), examples[at]?.source ?? '');
      return new TestProcess([process.execPath, JITI, `${at}.ts`], { cwd: project, env });
    };

    for (const at of [0, 1, 2]) {
      const first = start(at);
      expect({ ...(await first.exited), stderr: first.stderr }).toMatchObject({ code: 0, stderr: '' });
      const repeated = start(at);
      await repeated.exited;
      expect(repeated.stderr).toContain('users_pkey');
    }
    await database.query(/```sql insert-row.sql\n(.*?)```/s.exec(read('docs/reference/outbox.md'))?.[1] ?? '');
    const rows = await database.query('SELECT id FROM reeve_outbox ORDER BY seq');

    const relay = start(3);
    await eventuallyPasses(async () => expect(await database.countStates()).toEqual({}), WAIT.deadlineMs);
    const results = await Promise.all(rows.map(({ id }) => server.reeve.task(`${id}`).result()));
    expect(results).toEqual(['ada', 'bob', 'cy', 'di'].map((name) => `Welcome, ${name}@example.com`));
    expect(await relay.stop(30_000)).toMatchObject({ code: 0 });
  });
});
