import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import { connect, newTaskId, type Reeve, runWorker } from '@reeve/library';
import { eventually, startProcess, TestProcess, temporaryDirectory, thisBuild } from '@reeve/testkit';
import pg from 'pg';
import { linkModules } from '../e2e/documentation/modules.ts';
import { examplesIn } from '../e2e/documentation/page.ts';
import { reeve as reeveCommand } from '../e2e/fleet.ts';
import { describeWith } from './foreign-cases.ts';
import { POSTGRES, startPostgres } from './postgres.ts';

jest.setTimeout(180_000);

const PAGE = 'docs/guides/outbox.md';
const [signUp, relay] = examplesIn(PAGE, readFileSync(join(thisBuild.directory, PAGE), 'utf8'));
const JITI = join(thisBuild.directory, 'node_modules/jiti/lib/jiti-cli.mjs');

describeWith('postgresql', POSTGRES)('the outbox guide', () => {
  const project = temporaryDirectory();
  const env = { PGHOST: '127.0.0.1', PGUSER: 'postgres', PGDATABASE: 'postgres', PGPORT: '', REEVE_CONNECT: '' };
  const welcomed: string[] = [];
  let pool: pg.Pool;
  let reeve: Reeve;
  let stopWorker: () => Promise<void>;

  const start = (...words: readonly string[]) =>
    new TestProcess([process.execPath, JITI, ...words], { cwd: project, env });
  const pending = async () => (await pool.query('SELECT task_id FROM outbox WHERE error IS NULL')).rows;

  async function kill(child: TestProcess): Promise<void> {
    child.kill('SIGKILL');
    await child.exited;
  }

  async function drainOutbox(): Promise<void> {
    const child = start('relay.ts');
    await child.until(async () => (await pending()).length === 0, { what: 'the outbox is empty', deadlineMs: 60_000 });
    await kill(child);
  }

  beforeAll(async () => {
    linkModules(project);
    const crash = "await client.query('COMMIT'); process.kill(process.pid, 'SIGKILL');";
    const files = {
      ...signUp?.files,
      'sign-up.ts': signUp?.source,
      'sign-up-and-crash.ts': signUp?.source.replace("await client.query('COMMIT');", crash),
      'relay.ts': relay?.source,
    };
    for (const [name, text = ''] of Object.entries(files)) writeFileSync(join(project, name), text);

    const port = await startPostgres();
    env.PGPORT = String(port);
    pool = new pg.Pool({ host: env.PGHOST, user: env.PGUSER, database: env.PGDATABASE, port });
    // The server may stop before the pool does.
    pool.on('error', () => {});
    await pool.query(signUp?.files['schema.sql'] ?? '');

    const argv = reeveCommand(
      'up',
      '--no-history',
      '--port',
      '0',
      '--no-console',
      '--masters',
      '1',
      '--workers',
      '0',
      '--json',
    );
    const up = await startProcess(argv, { cwd: project, ready: /"connect"/, readyDeadlineMs: 60_000 });
    env.REEVE_CONNECT = (JSON.parse(up.stdout) as { connect: string }).connect;
    reeve = await connect({ connect: env.REEVE_CONNECT, connectTimeoutMs: 30_000 });
    const welcome = ({ email }: { email: string }) => welcomed.push(email);
    const worker = await runWorker({ connect: env.REEVE_CONNECT, handlers: { welcome }, signals: [] });
    stopWorker = () => worker.stop();
  });

  afterAll(() => Promise.all([stopWorker(), reeve.close(), pool.end()]));

  test('a task survives a crash between the commit and the submit, and a rollback leaves none', async () => {
    expect(await start('sign-up-and-crash.ts', 'ada').exited).toMatchObject({ signal: 'SIGKILL' });
    const duplicate = start('sign-up.ts', 'ada');
    await duplicate.exited;
    expect(duplicate.stderr).toContain('users_pkey');
    const rows = await pending();
    expect(rows).toHaveLength(1);
    const task = reeve.task(rows[0].task_id);
    await expect(task.describe()).rejects.toMatchObject({ code: 'task_unknown' });

    await drainOutbox();
    await task.result();
    expect(welcomed.filter((email) => email === 'ada')).toHaveLength(1);
  });

  test('a task runs once when the relay crashes between the submit and the DELETE', async () => {
    const producer = start('sign-up.ts', 'bob');
    await producer.exited;
    const task = reeve.task(producer.stdout.trim());
    // A row lock holds the relay in its DELETE.
    const lock = await pool.connect();
    await lock.query('BEGIN; SELECT FROM outbox FOR UPDATE');
    const crashing = start('relay.ts');
    const blocked = "FROM pg_stat_activity WHERE wait_event_type = 'Lock'";
    const countBlocked = async () => (await pool.query(`SELECT ${blocked}`)).rowCount;
    await crashing.until(countBlocked, { what: 'the relay reaches its DELETE', deadlineMs: 60_000 });
    await kill(crashing);
    // The server would otherwise finish the dead relay's statement.
    await pool.query(`SELECT pg_terminate_backend(pid) ${blocked}`);
    await eventually(async () => (await countBlocked()) === 0, { what: 'the DELETE is aborted' });
    await lock.query('ROLLBACK');
    lock.release();
    await task.result();
    expect(await pending()).toEqual([{ task_id: task.taskId }]);

    await drainOutbox();
    expect((await pool.query('SELECT FROM outbox WHERE task_id = $1', [task.taskId])).rowCount).toBe(0);
    await task.result();
    expect(welcomed.filter((email) => email === 'bob')).toHaveLength(1);
  });

  test('an invalid row is set aside and does not block later rows', async () => {
    const [invalid, valid] = [newTaskId(), newTaskId()];
    const request = { handler: 'welcome', payload: { email: 'cy' } };
    const values = [invalid, { ...request, options: { retries: -1 } }, valid, request];
    await pool.query('INSERT INTO outbox (task_id, request) VALUES ($1, $2), ($3, $4)', values);
    await drainOutbox();
    await reeve.task(valid).result();
    const { rows } = await pool.query('SELECT task_id, error FROM outbox');
    expect(rows).toEqual([{ task_id: invalid, error: expect.stringContaining('retries') }]);
  });
});
