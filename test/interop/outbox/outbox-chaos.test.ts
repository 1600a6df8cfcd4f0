import { setTimeout as sleep } from 'node:timers/promises';
import { beforeAll, expect, jest, test } from '@jest/globals';
import { runWorker } from '@reeve/library';
import { outboxRow, type RowOptions } from '@reeve/sdk-core/outbox';
import { atTestEnd, eventually, eventuallyPasses, seededRandom, TEST_SEED, TestProcess } from '@reeve/testkit';
import { run } from '../../e2e/backup/site.ts';
import { reeve as command } from '../../e2e/fleet.ts';
import { describeWith } from '../foreign-cases.ts';
import { PGBOUNCER, POSTGRES } from '../postgres.ts';
import { Database, type DatabaseKind, MARIADB, PASSWORD, type Server, startServer, WAIT } from './outbox-stage.ts';

jest.setTimeout(300_000);

const WRITERS = 4;
const FAULTS = ['kill', 'freeze', 'kill-deleting', 'freeze-deleting'] as const;

describeWith(
  'mariadb-server',
  POSTGRES,
  PGBOUNCER,
  MARIADB,
)('relays that are killed and frozen', () => {
  const runs = new Map<string, number>();
  let server: Server;

  beforeAll(async () => {
    server = await startServer({ history: false, console: false });
    const record = ({ mark }: { mark: string }) => void runs.set(mark, (runs.get(mark) ?? 0) + 1);
    const worker = await runWorker({ connect: server.connect, handlers: { record }, concurrency: 100, signals: [] });
    atTestEnd(() => worker.stop());
  });

  test.each<DatabaseKind>(['postgres', 'pgbouncer', 'mariadb'])('run each committed row once on %s', async (kind) => {
    runs.clear();
    const random = seededRandom(TEST_SEED);
    const database = await Database.start(kind);
    await database.createTables();
    const env = { REEVE_CONNECT: server.connect, REEVE_OUTBOX_DATABASE: database.url };
    const started: TestProcess[] = [];
    const startRelay = () =>
      started.push(new TestProcess(command('outbox', 'run', kind, '--session-timeout=1s', '--poll=20ms'), { env }));
    const findActive = async () => {
      const status = new TestProcess(command('outbox', 'status', kind, '--json'), { env });
      await status.exited;
      const { relay } = JSON.parse(status.stdout);
      return started.find(({ pid, running }) => running && relay?.endsWith(`-${pid}`));
    };

    const committed: string[] = [];
    let isWriting = true;
    let marks = 0;
    const insertOne = async (query: Database['query']) => {
      const mark = `${kind}-${++marks}`;
      const choices: RowOptions[] = [
        {},
        { unique: mark },
        { debounce: { key: mark, wait: 10 } },
        { keys: ['serial:a'] },
      ];
      const options = choices[Math.floor(random() * 3.1)];
      await database.insert([await outboxRow('record', { mark }, { ...options, retain: 0 })], { query });
      return mark;
    };
    const write = async () => {
      while (isWriting) {
        await database.transact(async (query) => {
          const own = [await insertOne(query), await insertOne(query)];
          await query('SAVEPOINT undone');
          await insertOne(query);
          await query('ROLLBACK TO SAVEPOINT undone');
          // Transactions overlap, and commit out of the order of their rows.
          await sleep(random() * 80);
          if (random() < 0.3) return 'ROLLBACK';
          committed.push(...own);
          return 'COMMIT';
        });
      }
    };

    /** Keeps the relay between a submit and its `DELETE`, until the task has run and has been deleted. */
    const whileDeleting = async (active: TestProcess, act: () => void) => {
      const mark = `${kind}-${++marks}`;
      const row = await outboxRow('record', { mark }, { retain: 0 });
      active.kill('SIGSTOP');
      await database.insert([row]);
      committed.push(mark);
      await database.transact(async (query) => {
        await query('SELECT seq FROM reeve_outbox WHERE id = ? FOR UPDATE', [row.id]);
        active.kill('SIGCONT');
        await eventually(() => runs.has(mark), { what: 'the locked row has run', ...WAIT });
        act();
        // Retention would first wait for its grace period.
        await server.reeve.task(row.id).finished();
        await run(['tasks', 'delete', row.id], env);
        await expect(server.reeve.task(row.id).describe()).rejects.toMatchObject({ code: 'task_unknown' });
        return 'ROLLBACK';
      });
    };

    startRelay();
    startRelay();
    const writers = Array.from({ length: WRITERS }, write);
    for (const fault of FAULTS) {
      const active = await eventually(findActive, { what: 'a relay is elected', ...WAIT });
      const act = () => active.kill(fault.startsWith('kill') ? 'SIGKILL' : 'SIGSTOP');
      await (fault.endsWith('deleting') ? whileDeleting(active, act) : act());
      if (fault.startsWith('kill')) startRelay();
      const isReplaced = async () => ![active, undefined].includes(await findActive());
      await eventually(isReplaced, { what: 'another relay is elected', ...WAIT });
      active.kill('SIGCONT');
    }
    isWriting = false;
    await Promise.all(writers);

    await eventuallyPasses(async () => {
      expect(await database.countStates()).toEqual({});
      expect((await server.reeve.status()).tasks).toMatchObject({ waiting: 0, running: 0 });
      expect(runs.size).toBe(committed.length);
    }, WAIT.deadlineMs);
    expect(Object.fromEntries(runs)).toEqual(Object.fromEntries(committed.map((mark) => [mark, 1])));
    expect(committed.length).toBeGreaterThan(100);
    for (const relay of started) await relay.stop(30_000);
    expect(started.map(({ stdout, stderr }) => stdout + stderr).join()).not.toContain(PASSWORD);
  });
});
