import { describe, expect, jest, test } from '@jest/globals';
import { eachLimited } from '@reeve/base';
import type { AuditLog } from '@reeve/console/answers';
import { connect } from '@reeve/sdk';
import { AuditWriter } from '@reeve/task-store/audit';
import { HistoryLayout } from '@reeve/tasks';
import { AUDIT_BUDGET, type AuditEvent } from '@reeve/tasks/audit';
import { atTestEnd, eventually, seededRandom, startFaultProxy, startProcess, TEST_SEED } from '@reeve/testkit';
import { startPostgres } from '../../interop/postgres.ts';
import { browserPath, startBrowser } from '../browser.ts';
import { startConsole } from '../console-stage.ts';
import { reeve } from '../fleet.ts';
import { type Entry, startAuditStage } from './audit-stage.ts';

jest.setTimeout(240_000);

type Stage = Awaited<ReturnType<typeof startAuditStage>>;

const KEY: AuditEvent = { by: 'ada', action: 'key.create', object: 'key:ci', call: 'POST /tokens' };
const CANCEL = { by: 'app', action: 'task.cancel', call: 'POST /tasks/{id}/cancel' } as const;
const summarize = ({ action, object = '', outcome }: Entry) => `${action} ${object} ${outcome}`;

function openWriter({ client, layout }: Stage): AuditWriter {
  return new AuditWriter({ withClient: (work) => work(client), layout });
}

/** Records about `bytes` of cancellations, and returns their number. */
async function flood(stage: Stage, bytes: number): Promise<number> {
  const [writer, about, rounds] = [openWriter(stage), { padding: 'x'.repeat(1_800) }, Math.ceil(bytes / 1e6)];
  for (let round = 0; round < rounds; round += 1) {
    await Promise.all(
      Array.from({ length: 500 }, (_, at) => writer.add({ ...CANCEL, object: `task:${round}-${at}`, about })),
    );
    await eventually(() => writer.unwritten.length === 0, { what: 'the entries are stored' });
  }
  await stage.untilMoved();
  return rounds * 500;
}

describe('the audit log records', () => {
  test('changes of the CLI and the SDK as unverified, with their outcome, and without secrets', async () => {
    const stage = await startAuditStage();
    await stage.startHistory();
    const app = await connect({ connect: stage.address });
    const task = await app.submit('work', 'secret');
    await task.sendSignal('go', 'secret', { by: 'bob\u001b[2J' });
    await task.cancel({ reason: 'secret' });
    await task.finished();
    await app.queues.pause('mail');
    for (const _ of [1, 2])
      await app.schedules.put('tick', { every: '1h', task: { handler: 'work', payload: 'secret' } });
    await app.close();
    for (const command of [
      'token create ci --may read',
      'token revoke nobody',
      'notify add ops https://hooks.example.com/secret',
      'access grant viewer digest:eve:secret-of-twenty-characters',
      'config set db/password=secret',
      'schedules pause tick other',
      'tasks cancel --text secret --dry-run',
      'tasks cancel --text secret --yes --json',
      `tasks delete ${task.taskId}`,
    ])
      await stage.run(...command.split(' '));
    await stage.untilArchived();

    const entries = await stage.audit('--all');
    expect(entries.map(summarize).toSorted()).toEqual(
      [
        ...['signal', 'cancel', 'delete'].map((verb) => `task.${verb} task:${task.taskId} ok`),
        ...['queue.pause queue:mail ok', 'schedule.put schedule:tick ok', 'key.create key:ci ok', 'tasks.cancel  ok'],
        ...['key.revoke key:nobody failed', 'webhook.add webhook:ops ok', 'role.grant identity:digest:eve ok'],
        ...[
          'config.set setting:db/password ok',
          'schedule.pause schedule:tick ok',
          'schedule.pause schedule:other failed',
        ],
      ].toSorted(),
    );
    expect(entries.every(({ unverified }) => unverified)).toBe(true);
    expect(JSON.stringify(entries)).not.toContain('secret');
    const { stdout } = await stage.run('audit', '--object', task.taskId.toUpperCase(), '--action', 'Task');
    expect([stdout.trim().split('\n').length, stdout.includes('\u001b')]).toEqual([4, false]);
    expect(await stage.run('audit', '--action', 'keys')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('key.create'),
    });
  });

  test('refusals, failures and commands over HTTP, and shows them on its page', async () => {
    const stage = await startAuditStage();
    const api = await startConsole(stage.address);
    const post = (path: string, key: string, body: string, type = 'application/json') =>
      api.send(`/api/v1${path}`, {
        method: 'POST',
        body,
        headers: { authorization: `Bearer ${key}`, 'content-type': type },
      });
    await eachLimited(Array(200).fill('{}'), 4, async (body) => void (await post('/workers', 'wrong', body)));
    await post('/tokens', api.readOnlyKey, '{}');
    await api.ask('/tokens/%3Cb%3Enobody', undefined, 'DELETE');
    await post('/tasks', api.key, '{"argv":["echo","secret"]}\n{"handler":"work"}\n', 'application/x-ndjson');
    await api.ask('/tasks/change', { do: 'cancel', filter: { text: 'secret' }, reason: 'secret' });

    const list = async (query: string) => (await api.ask<AuditLog>(`/audit?${query}`)).entries;
    const anonymous = await list('by=anonymous');
    expect(anonymous.reduce((sum, { times }) => sum + times, 0)).toBe(200);
    expect(anonymous.find(({ reason }) => reason === 'no_key')).toMatchObject({
      call: 'POST /workers',
      address: '127.0.0.1',
      outcome: 'refused',
      reason: 'no_key',
    });
    expect(await list('action=key&outcome=refused,failed')).toMatchObject([
      { action: 'key.revoke', object: 'key:<b>nobody', outcome: 'failed' },
      { action: 'key.create', by: expect.stringMatching(/^test-/), reason: 'not_allowed' },
    ]);
    expect((await list('category=commands,submits')).map(summarize).toSorted()).toEqual([
      'command.submit command:echo ok',
      'task.submit handler:work ok',
    ]);
    expect(JSON.stringify(await api.ask('/audit?limit=500'))).not.toContain('secret');

    if (browserPath === undefined) return;
    const page = await (await startBrowser()).newPage();
    await page.goto(api.link.replace('/#', '/audit#'));
    await page.getByText('command:echo').waitFor();
    await page.getByLabel('Outcome').selectOption('failed');
    await page.getByRole('button', { name: 'Search', exact: true }).click();
    await page.getByText('command:echo').waitFor({ state: 'detached' });
    await page.getByRole('link', { name: 'key:<b>nobody' }).waitFor();
  });

  test('what a console has held while it had no coordinator', async () => {
    const stage = await startAuditStage();
    const proxy = await startFaultProxy(stage.port);
    const warnings: unknown[] = [];
    const logger = {
      debug() {},
      info() {},
      error() {},
      warn: (fields: object) => void warnings.push(Object(fields).event),
    };
    const api = await startConsole(`127.0.0.1:${proxy.port}`, { logger });
    await proxy.refuse();
    await api.send('/api/v1/tokens', { headers: { authorization: 'Bearer wrong' } });
    await eventually(() => warnings.includes('console_audit_unwritten'), { what: 'a write fails', deadlineMs: 60_000 });
    await proxy.accept();
    const isStored = async () => (await stage.log.read()).entries.some(({ call }) => call === 'GET /tokens');
    await eventually(isStored, { what: 'the refusal is stored', deadlineMs: 60_000 });
  });
});

describe('a flood', () => {
  test('without history evicts and buries only its own category, and the query says where that ends', async () => {
    const stage = await startAuditStage();
    await openWriter(stage).add(KEY);
    await flood(stage, 2 * AUDIT_BUDGET.recentBytes);
    const { stdout, stderr } = await stage.run('audit');
    expect(stdout).toContain('key:ci');
    expect(stderr).toContain('Without history, the coordinators keep "tasks" only since');
  });

  test('while history is down becomes a gap with the number of its missing entries', async () => {
    const stage = await startAuditStage();
    await (await stage.startHistory()).stop();
    await openWriter(stage).add(KEY);
    const sent = await flood(stage, 1.2 * AUDIT_BUDGET.backlogBytes);
    expect(await stage.run('audit', '--action', 'key')).toMatchObject({
      code: 4,
      stdout: expect.stringContaining('key:ci'),
    });
    await stage.startHistory();
    await stage.untilArchived();
    const entries = await stage.audit('--all');
    const kept = entries.filter(({ category }) => category === 'tasks').length;
    expect(entries.filter(({ category }) => category !== 'tasks')).toMatchObject([
      { object: 'key:ci' },
      { action: 'audit.gap', reason: 'history_absent', about: { category: 'tasks', entries: sent - kept } },
    ]);
  });
});

test("history's token alone does not open the audit log", async () => {
  const stage = await startAuditStage();
  const { address } = await stage.startHistory();
  const paths = new HistoryLayout(stage.layout.root);
  const [token, auditToken] = await Promise.all(
    [paths.token, paths.auditToken].map(async (path) => String((await stage.client.getData(path)).data)),
  );
  const query = async (given: unknown) => {
    const init = {
      method: 'POST',
      headers: { authorization: `Bearer ${token}` },
      body: JSON.stringify({ token: given, queries: [] }),
    };
    return (await fetch(`${address}/v1/namespaces/default/audit`, init)).status;
  };
  expect([await query(token), await query(undefined), await query(auditToken)]).toEqual([401, 400, 200]);
});

test('two history processes on PostgreSQL archive every entry once, although they are killed repeatedly', async () => {
  const [stage, random] = [await startAuditStage(), seededRandom(TEST_SEED)];
  const url = `postgres://postgres@127.0.0.1:${await startPostgres()}/postgres`;
  const words = ['--connect', stage.address, '--database', url, '--port', '0', '--session-timeout', '4s'];
  const start = () => startProcess(reeve('history', ...words), { ready: /History started/, readyDeadlineMs: 60_000 });
  const processes = [await start(), await start()];
  atTestEnd(async () => void (await Promise.all(processes.map((one) => one.stop(30_000)))));
  const [writer, about] = [openWriter(stage), { padding: 'x'.repeat(500) }];
  let sent = 0;
  const send = (count: number) =>
    Promise.all(Array.from({ length: count }, () => writer.add({ ...CANCEL, object: `task:${sent++}`, about })));
  for (let kill = 0; kill < 8; kill += 1) {
    await send(1_000);
    const { mzxid } = (await stage.client.getData(stage.layout.auditLog.archived)).stat;
    const hasProgressed = async () => {
      await send(Math.floor(random() * 20));
      return (await stage.client.getData(stage.layout.auditLog.archived)).stat.mzxid > mzxid;
    };
    await eventually(hasProgressed, { what: 'an archiver is at work', deadlineMs: 60_000, intervalMs: 100 });
    await send(200);
    await stage.untilMoved();
    // The older process is the archiver.
    processes.shift()?.kill('SIGKILL');
    processes.push(await start());
  }
  await eventually(() => writer.unwritten.length === 0, { what: 'the entries are stored' });
  await stage.untilArchived();
  expect((await stage.log.readIndex()).index?.sections.tasks?.dropped).toBeGreaterThan(0);
  const entries = await stage.audit('--all');
  expect(entries.map(({ object, times }) => `${object} ${times}`).toReversed()).toEqual(
    Array.from({ length: sent }, (_, at) => `task:${at} 1`),
  );
});
