import { expect, test } from '@jest/globals';
import { type BackfillOptions, planBackfill } from '@reeve/operations/schedules/backfill';
import { buildSchedule } from '@reeve/operations/schedules/schedule-request';
import * as library from '@reeve/schedules';
import { Stage } from './stage.ts';

test("planBackfill() repeats a run whose task is gone only with rerun: 'all'", async () => {
  const { client, layout } = await Stage.open();
  const schedule = await buildSchedule('daily', { cron: '0 0 * * *', task: { handler: 'report' } });
  const record = { recent: [{ at: Date.UTC(2026, 5) }], counts: { submitted: 100 } };
  const stored = { schedule, czxid: 1, ctime: 0, ticks: { record } };
  const lookup = { library, scan: { client, layout, request: {} }, usedIds: { find: async () => undefined } };
  const plan = (options: Partial<BackfillOptions>) =>
    planBackfill(stored as never, { from: '2026-01-01', until: '2026-01-02', ...options }, lookup as never);
  await expect(plan({})).rejects.toMatchObject({ code: 'invalid_argument' });
  await expect(plan({ rerun: 'failed' })).rejects.toMatchObject({ code: 'invalid_argument' });
  expect(await plan({ mode: 'dry' })).toMatchObject([{ report: { mayRepeat: true } }]);
  expect(await plan({ rerun: 'all' })).toHaveLength(1);
});

test('the methods of schedules refuse an invalid choice, instead of writing or deleting', async () => {
  const { schedules } = await (await Stage.open()).reeve();
  const range = { from: '2026-01-01', until: '2026-01-02' };
  const calls = [
    () => schedules.apply({}, { mode: 'dry-run' as never }),
    () => schedules.apply({}, { prune: false as never }),
    () => schedules.apply({}, { conflicts: 'allow' as never }),
    () => schedules.backfill('daily', { ...range, mode: 'dry-run' as never }),
    () => schedules.resume('daily', { missed: 'all' as never }),
    () => schedules.delete('daily', { tasks: true as never }),
  ];
  for (const call of calls) await expect(call()).rejects.toMatchObject({ code: 'invalid_argument' });
});
