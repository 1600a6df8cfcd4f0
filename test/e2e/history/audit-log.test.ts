import { expect, test } from '@jest/globals';
import { eachLimited } from '@reeve/base';
import type { AuditLog } from '@reeve/console/answers';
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
