import { expect, test } from '@jest/globals';
import { eachLimited } from '@reeve/base';
import type { AuditLog } from '@reeve/console/answers';
import { queryAuditArchive } from '@reeve/operations/audit';
import { connect } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { atTestEnd } from '@reeve/testkit';
import { startConsole } from '../console-stage.ts';
import { startAuditStage } from './audit-stage.ts';

test.each(['without', 'with'])(
  'after 10,000 submits, an earlier key creation is still listed, %s history',
  async (mode) => {
    const stage = await startAuditStage();
    if (mode === 'with') await stage.startHistory();
    const api = await startConsole(stage.address);
    const { key } = await api.ask('/tokens', { name: 'ci', may: ['submit'] });
    const headers = { authorization: `Bearer ${key}`, 'content-type': 'application/json' };
    const tasks = Array.from({ length: 500 }, (_, at) => ({ handler: at % 2 ? 'odd' : 'even', payload: 'secret' }));
    await eachLimited(Array(20).fill(JSON.stringify({ tasks })), 2, async (body) => {
      expect((await api.send('/api/v1/tasks/batch', { method: 'POST', headers, body })).status).toBe(200);
    });
    await api.stop();
    await (mode === 'with' ? stage.untilArchived() : stage.untilMoved());

    const log = await (await startConsole(stage.address)).ask<AuditLog>('/audit');
    expect(log).toMatchObject({ archived: mode === 'with', gaps: [], endsAt: {} });
    expect(log.entries.filter(({ by, object }) => by === 'ci' || object === 'key:ci')).toMatchObject([
      { action: 'task.submit', object: 'handler:odd', times: 5_000 },
      { action: 'task.submit', object: 'handler:even', times: 5_000 },
      { action: 'key.create', by: 'the console', address: '127.0.0.1', outcome: 'ok', call: 'POST /tokens', times: 1 },
    ]);
    expect(JSON.stringify(log)).not.toContain('secret');
  },
  240_000,
);

test('the id of a task finds the bulk changes that changed it, in the coordinators and in history', async () => {
  const stage = await startAuditStage();
  const api = await startConsole(stage.address);
  const app = await connect({ connect: stage.address });
  atTestEnd(() => app.close());
  const requests = Array.from({ length: 250 }, () => ({ handler: 'work', queue: 'old' }));
  const [taskIds, other] = [(await app.submitAll(requests)).map(({ taskId }) => taskId), await app.submit('work')];
  await app.tasks.move({ queue: 'old' }, { to: 'new' });
  await stage.run('tasks', 'cancel', '--queue', 'new', '--yes');
  const headers = { authorization: `Bearer ${api.key}`, 'content-type': 'application/json' };
  const body = JSON.stringify({ do: 'delete', filter: { queue: ['new'] } });
  expect((await api.send('/api/v1/tasks/change', { method: 'POST', headers, body })).body).toContain('"done":250');

  const object = `task:${taskIds[0]}`;
  const expected = [
    { action: 'task.delete', object, by: expect.stringMatching(/^test-/), call: 'POST /tasks/change', outcome: 'ok' },
    { action: 'task.cancel', object, call: 'reeve tasks cancel', unverified: true },
    { action: 'task.move', object, by: expect.stringMatching(/^sdk@/), about: { to: 'new' } },
  ];
  await stage.untilMoved();
  const find = async (name = '') => (await api.ask<AuditLog>(`/audit?object=${name}`)).entries;
  expect(await find(object)).toMatchObject(expected);
  expect([(await find(taskIds.at(-1)?.toUpperCase())).length, await find(other.taskId)]).toEqual([3, []]);
  await stage.startHistory();
  await stage.untilArchived();
  const queries = [taskIds[0], other.taskId].map((name) => ({ object: name, limit: 10 }));
  const archive = await queryAuditArchive(getSession(app), queries, {});
  expect(archive?.listings.map(({ entries }) => entries.length)).toEqual([3, 0]);
}, 120_000);
