import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { durableHandler, handler, newTaskId, runWorker } from '@reeve/library';
import { type OutboxOptions, runOutbox } from '@reeve/library/relay';
import { openTable } from '@reeve/relay';
import { connect as connectHttp } from '@reeve/sdk-core/http';
import { eventRow, outboxRow, signalRow } from '@reeve/sdk-core/outbox';
import { newTaskId as makeTaskId } from '@reeve/tasks';
import { atTestEnd, eventually, eventuallyPasses, startFaultProxy } from '@reeve/testkit';
import { largePayload, run, succeed } from '../../e2e/backup/site.ts';
import { describeWith } from '../foreign-cases.ts';
import { POSTGRES } from '../postgres.ts';
import { Database, type DatabaseKind, MARIADB, PASSWORD, type Server, startServer, WAIT } from './outbox-stage.ts';

jest.setTimeout(180_000);

const inbox = durableHandler({
  run: async (_: unknown, { waitForSignal }) => [
    (await waitForSignal('first', { signals: ['message'] })).payload,
    (await waitForSignal('second', { signals: ['message'] })).payload,
  ],
});

const times = <T>(length: number, make: (at: number) => Promise<T> | T) =>
  Promise.all(Array.from({ length }, (_, at) => make(at)));

describeWith(
  'mariadb-server',
  POSTGRES,
  MARIADB,
)('an outbox', () => {
  const order: unknown[] = [];
  let server: Server;

  beforeAll(async () => {
    server = await startServer({ history: { minFree: 0 }, metrics: { public: true } });
    const handlers = {
      inbox,
      echo: (payload: unknown) => payload,
      note: (payload: unknown) => void order.push(payload),
      ledger: handler({
        on: 'paid',
        defaults: { queue: 'narrow', keys: ['serial:ledger'] },
        run: (n) => void order.push(n),
      }),
      counter: handler({ on: 'seen', run: (n) => void order.push(n) }),
    };
    const queues = ['default', 'narrow'];
    const worker = await runWorker({ connect: server.connect, handlers, queues, concurrency: 50, signals: [] });
    atTestEnd(() => worker.stop());
  });

  describe.each<DatabaseKind>(['postgres', 'mariadb'])('in %s', (kind) => {
    const env = { REEVE_CONNECT: '', REEVE_OUTBOX_DATABASE: '' };
    let database: Database;
    let relay: Awaited<ReturnType<typeof runOutbox>>;
    let apiKey: string;

    const start = async (options: Partial<OutboxOptions> = {}) => {
      const source = options.pool === undefined && { database: database.url };
      const started = await runOutbox({ name: kind, connect: server.connect, lateAfterMs: 500, ...source, ...options });
      atTestEnd(() => started.stop());
      return started;
    };
    const resultOf = ({ id }: { readonly id: string }) => server.reeve.task(id).result({ timeoutMs: WAIT.deadlineMs });
    const expectStates = (states: object) =>
      eventuallyPasses(async () => expect(await database.countStates()).toEqual(states), WAIT.deadlineMs);
    const expectProblems = (...codes: string[]) =>
      eventuallyPasses(async () => {
        const { problems } = await succeed(['outbox', 'status', kind], env);
        expect(problems.map(({ code }: { code: string }) => code)).toEqual(codes);
      }, WAIT.deadlineMs);
    const readMetric = async (name: string) =>
      new RegExp(`^${name}\\{.*outbox="${kind}".*\\} (.+)$`, 'm').exec(
        await (await fetch(`${server.origin}/metrics`)).text(),
      )?.[1];

    beforeAll(async () => {
      database = await Database.start(kind);
      Object.assign(env, { REEVE_CONNECT: server.connect, REEVE_OUTBOX_DATABASE: database.url });
      relay = await start();
      apiKey = (await succeed(['token', 'create', kind, '--may', 'read,payloads'], env)).key;
    });

    test('reports a missing table, and starts once it is there', async () => {
      await expectProblems('outbox_failing');
      const status = await run(['status'], env);
      expect(JSON.stringify(status)).toContain('reeve outbox schema');
      expect(JSON.stringify(status)).not.toContain(PASSWORD);
      await database.createTables();
      await expectProblems();
    });

    test('keeps every character and large values, while another transaction is open', async () => {
      const payloads = ['😀 ß \u0000 \ud800 \\ \' " ?', largePayload(), { text: 'é'.repeat(20_000) }];
      const rows = await times(3, (at) => outboxRow('echo', payloads[at]));
      await database.transact(async (query) => {
        await database.insert([await outboxRow('note', 'rolled back')], { query });
        await database.insert(rows);
        expect(await Promise.all(rows.map(resultOf))).toEqual(payloads);
        await expectStates({});
        return 'ROLLBACK';
      });
    });

    test.each([1, 3, 200, 3_000])('changes and deletes %i rows between those of an open transaction', async (size) => {
      const table = await openTable(size === 200 ? { pool: database.pool } : { database: database.url });
      atTestEnd(() => table.close());
      await database.transact(async (query) => {
        const insertOpen = async () => database.insert([await outboxRow('note', 'rolled back')], { query });
        await insertOpen();
        await database.insert(await times(size, () => ({ id: newTaskId(), request: '{"\\u00e9\\ud83d\\ude00":1}' })));
        await insertOpen();
        await expectStates({ invalid: size });
        expect((await table.list('invalid', 1))[0]?.error).toContain('"é😀"');
        expect(await table.retry('all')).toHaveLength(size);
        await expectStates({ invalid: size });
        expect(await table.discard('all')).toHaveLength(size);
        await database.insert(await times(size, (at) => outboxRow('echo', at)));
        await insertOpen();
        await expectStates({});
        return 'ROLLBACK';
      });
    });

    test('counts the rows while it cannot delete them, and says why', async () => {
      await database.transact(async (query) => {
        await relay.stop();
        const row = await outboxRow('echo', 'locked');
        await database.insert([row]);
        await query('SELECT seq FROM reeve_outbox WHERE id = ? FOR UPDATE', [row.id]);
        await eventuallyPasses(async () => expect(await readMetric('reeve_outbox_waiting_rows')).toBeUndefined());
        relay = await start();
        await eventuallyPasses(async () => {
          const { report, failure } = await succeed(['outbox', 'status', kind], env);
          expect([report.waiting, failure?.message]).toEqual([1, expect.stringContaining('locks the outbox table')]);
        }, WAIT.deadlineMs);
        expect(await readMetric('reeve_outbox_waiting_rows')).toBe('1');
        return 'ROLLBACK';
      });
      await expectStates({});
      await expectProblems();
    });

    test('counts the wait of a task from its submit, however old its id is', async () => {
      const [before, queue] = [Date.now(), `unserved-${kind}`];
      const id = makeTaskId(before - 3_600_000, randomBytes(32));
      await database.insert([{ id, request: JSON.stringify({ handler: 'echo', queue }) }]);
      await expectStates({});
      expect((await server.reeve.status()).oldestWaitingSince).toBeGreaterThanOrEqual(before);
      await eventuallyPasses(async () => {
        const metrics = await (await fetch(`${server.origin}/metrics`)).text();
        const age = new RegExp(`^reeve_queue_oldest_ready_seconds\\{.*"${queue}".*\\} (.+)$`, 'm').exec(metrics)?.[1];
        expect(Number(age)).toBeLessThan(600);
      }, WAIT.deadlineMs);
      await server.reeve.task(id).cancel();
    });

    test('holds a large row until the blob store is back, and then submits it', async () => {
      await relay.stop();
      const children = execFileSync('pgrep', ['-P', `${server.process.pid}`, '-f', ' history'], { encoding: 'utf8' });
      const store = Number(children);
      const [large, small] = [await outboxRow('echo', largePayload()), await outboxRow('echo', 'small')];
      await database.insert([large]);
      // A new relay tries a held row at once.
      await database.query("UPDATE reeve_outbox SET state = 'held:blobs'");
      process.kill(store, 'SIGSTOP');
      try {
        await database.insert([small]);
        relay = await start();
        // A try of the large row would take longer.
        expect(await server.reeve.task(small.id).result({ timeoutMs: 9_000 })).toBe('small');
        await expectStates({ 'held:blobs': 1 });
      } finally {
        process.kill(store, 'SIGCONT');
      }
      expect(await resultOf(large)).toEqual(JSON.parse(large.request).payload);
      await expectStates({});
    });

    test('reports a missing relay, and result() waits for the next one', async () => {
      await relay.stop();
      const row = await outboxRow('echo', 'late');
      await database.insert([row]);
      const results = [resultOf(row), connectHttp({ console: server.origin, apiKey }).task(row.id).result()];
      const rolledBack = expect(resultOf(await outboxRow('echo', 0))).rejects.toMatchObject({ code: 'task_unknown' });
      const advice = expect.stringContaining('may not have submitted it yet');
      await expect(server.reeve.task(row.id).cancel()).rejects.toMatchObject({
        facts: { code: 'task_unknown', advice },
      });
      expect(JSON.stringify(await run(['tasks', 'cancel', row.id], env))).toContain('outbox');
      await expectProblems('outbox_no_relay');
      expect(await readMetric('reeve_outbox_relay_up')).toBe('0');
      await eventuallyPasses(async () => {
        const overview = await fetch(`${server.origin}/api/v1/overview`, {
          headers: { authorization: `Bearer ${apiKey}` },
        });
        expect(await overview.text()).toContain('"outbox_no_relay"');
      });
      expect((await run(['status', '--check'], env)).json[0].problems).toContainEqual(
        expect.stringContaining('has no relay'),
      );
      relay = await start({ pool: database.pool });
      expect(await Promise.all(results)).toEqual(['late', 'late']);
      await rolledBack;
    });

    test('follows a row that joins another task, with its result and its signals', async () => {
      const [holder, joiner] = [
        await outboxRow('inbox', null, { unique: kind }),
        await outboxRow('inbox', null, { unique: kind }),
      ];
      await database.insert([holder, joiner, await signalRow(joiner.id, 'message', 1)]);
      await expectStates({});
      await expect(server.reeve.task(joiner.id).cancel()).rejects.toMatchObject({ facts: { joinedTaskId: holder.id } });
      const sender = await outboxRow('inbox', null, { unique: kind, signal: { name: 'message', payload: 2 } });
      await database.insert([sender]);
      expect(await Promise.all([holder, joiner, sender].map(resultOf))).toEqual(Array(3).fill([1, 2]));
      expect(await connectHttp({ console: server.origin, apiKey }).task(joiner.id).result()).toEqual([1, 2]);
    });

    test('sets invalid rows aside, and lists, retries and discards them', async () => {
      const done = await server.reeve.submit('echo', 1);
      await done.result();
      const raw = (request: string, id: string = newTaskId()) => ({ id, request });
      const typo = raw('{"handler":"echo","payload":"fixed","retrys":1}');
      const cases = [
        [typo, 'Did you mean "retries"'],
        [raw('{"handler":"echo"}', "it's no id"), 'not a UUID'],
        [raw('{"handler":"echo","payload":2}', done.taskId), 'different spec'],
        [raw('{"argv":["true"]}'), '--commands'],
        [await signalRow(done.taskId, 'message'), 'already finished'],
        [await signalRow(newTaskId(), 'message'), 'not found'],
      ] as const;
      const valid = await outboxRow('echo', 'valid');
      await database.insert([...cases.map(([row]) => row), ...(await times(3_000, () => raw('{'))), valid]);
      expect(await resultOf(valid)).toBe('valid');
      await expectStates({ invalid: 3_006 });
      await expectProblems('outbox_invalid_rows');
      await eventuallyPasses(async () => expect(await readMetric('reeve_outbox_invalid_rows')).toBe('3006'));
      const listed = await run(['outbox', 'list', '--limit', '6'], env);
      expect(listed.json).toMatchObject(cases.map(([{ id }, text]) => ({ id, error: expect.stringContaining(text) })));

      await database.query('UPDATE reeve_outbox SET request = ? WHERE id = ?', [
        typo.request.replace('retrys', 'retries'),
        typo.id,
      ]);
      await succeed(['outbox', 'retry', typo.id], env);
      expect(await resultOf(typo)).toBe('fixed');
      expect((await run(['outbox', 'discard', typo.id, "it's no id"], env)).code).toBe(3);
      expect((await succeed(['outbox', 'discard', '--all'], env)).ids).toHaveLength(3_004);
      await expectProblems();
    });

    test('holds the rows of a full queue in order, across a new relay, while others pass', async () => {
      await server.reeve.queues.pause('narrow');
      await succeed(['queues', 'set', 'narrow', '--max-backlog', '1'], env);
      await eventuallyPasses(
        () => expect(server.reeve.submit('echo', 0, { queue: 'narrow' })).rejects.toMatchObject({ code: 'queue_full' }),
        WAIT.deadlineMs,
      );
      order.length = 0;
      const keys = ['serial:account'];
      const target = await outboxRow('inbox', null, { queue: 'narrow' });
      await database.insert([
        ...(await times(3_000, (at) => outboxRow('echo', at, { queue: 'narrow' }))),
        ...[await outboxRow('note', 1, { keys, queue: 'narrow' }), await outboxRow('note', 2, { keys })],
        ...[target, await signalRow(target.id, 'message', 'a')],
      ]);
      await expectStates({ 'held:queue:narrow': 3_004 });
      await relay.stop();
      relay = await start();
      const [last, other] = [await outboxRow('note', 3, { keys }), await outboxRow('echo', 'passes')];
      await database.insert([last, await signalRow(target.id, 'message', 'b'), other]);
      expect(await resultOf(other)).toBe('passes');
      await expectProblems('outbox_late');
      expect(await readMetric('reeve_outbox_late')).toBe('1');
      expect(order).toEqual([]);

      await succeed(['queues', 'set', 'narrow', '--max-backlog', 'none'], env);
      await server.reeve.queues.resume('narrow');
      await resultOf(last);
      expect(order).toEqual([1, 2, 3]);
      expect(await resultOf(target)).toEqual(['a', 'b']);
      await expectStates({});
    });

    test('emits each event row once, holds those of a full queue in order, and sets aside an unknown event', async () => {
      await server.reeve.queues.pause('narrow');
      await succeed(['queues', 'set', 'narrow', '--max-backlog', '1'], env);
      await eventuallyPasses(
        () => expect(server.reeve.submit('echo', 0, { queue: 'narrow' })).rejects.toMatchObject({ code: 'queue_full' }),
        WAIT.deadlineMs,
      );
      order.length = 0;
      await database.insert([
        ...(await times(20, (at) => eventRow('paid', at))),
        ...(await times(200, (at) => eventRow('seen', 'seen', { id: `${kind}-${at >> 1}` }))),
        await eventRow('sene'),
      ]);
      await expectStates({ 'held:event:paid': 20, invalid: 1 });
      await eventually(() => order.length >= 100, { what: 'the other events arrive', ...WAIT });
      await succeed(['queues', 'set', 'narrow', '--max-backlog', 'none'], env);
      await server.reeve.queues.resume('narrow');
      await eventually(() => order.at(-1) === 19, { what: 'the held events arrive', ...WAIT });
      expect(order).toEqual([...Array(100).fill('seen'), ...Array(20).keys()]);
      await succeed(['outbox', 'discard', '--all'], env);
      await expectStates({});
    });

    test('refuses a second name, table or namespace until the outbox is forgotten', async () => {
      const conflict = { code: 'outbox_conflict' };
      await database.createTables('second');
      await succeed(['namespaces', 'create', kind], env);
      await expect(start({ name: 'other' })).rejects.toMatchObject(conflict);
      await expect(start({ table: 'second' })).rejects.toMatchObject(conflict);
      await expect(start({ namespace: kind })).rejects.toMatchObject(conflict);
      expect((await run(['outbox', 'status', 'other'], env)).code).toBe(3);
      expect(JSON.stringify(await run(['outbox', 'forget', kind], env))).toContain('running relay');

      await relay.stop();
      expect(await succeed(['outbox', 'forget', kind], env)).toMatchObject({ forgotten: true, released: true });
      expect((await succeed(['status'], env)).outboxes).toBeUndefined();
      const moved = await start({ namespace: kind });
      const row = await outboxRow('echo', 'moved');
      await database.insert([row]);
      await expectStates({});
      expect((await succeed(['-n', kind, 'tasks', 'get', row.id], env)).state).toBe('waiting');
      await moved.stop();
      await succeed(['-n', kind, 'outbox', 'forget', kind], env);
    });
  });

  test('a relay that fails while it is disconnected reconnects to release its lease', async () => {
    const database = await Database.start('postgres');
    await database.createTables();
    const proxy = await startFaultProxy(Number(server.connect.split(':').at(-1)));
    const events: unknown[] = [];
    const log = ({ event, to }: { event?: string; to?: unknown }) =>
      void events.push(event === 'session_state' ? to : event);
    const reach = (event: string) => eventually(() => events.includes(event), { what: event, ...WAIT });
    const logger = { debug: () => {}, info: log, warn: log, error: log };
    const source = { name: 'cut', connect: proxy.address, database: database.url };
    const relay = await runOutbox({ ...source, logger, sessionTimeoutMs: 60_000 });
    atTestEnd(() => relay.stop());
    await reach('outbox_elected');
    await proxy.refuse();
    await reach('suspended');
    await database.query('ALTER TABLE reeve_outbox RENAME TO hidden');
    await reach('outbox_failed');
    await proxy.accept();
    const next = () => events[events.indexOf('outbox_failed') + 1];
    await eventually(() => next() !== undefined, { what: 'the next session state', ...WAIT });
    // On a loaded machine, the session can expire first.
    expect(['connected', 'expired']).toContain(next());
  });
});
