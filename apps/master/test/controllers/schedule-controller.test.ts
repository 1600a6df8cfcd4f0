import { beforeAll, expect, test } from '@jest/globals';
import type { Schedule, StoredSchedule } from '@reeve/schedules';
import { ScheduleStore } from '@reeve/task-store/schedules';
import { SPEC_DEFAULTS } from '@reeve/tasks';
import { atTestEnd, eventually } from '@reeve/testkit';
import { RestartableCoordinator, Stage } from '../stage.ts';

/** Several batches' worth. */
const MANY = 1_500;
const DEADLINE_MS = 60_000;
const coordinator = new RestartableCoordinator();

beforeAll(async () => {
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
});

const { notBefore: _, ...defaults } = SPEC_DEFAULTS;

/** A schedule that is due once, within a second. */
function onceSoon(name: string): Schedule {
  const task = { ...defaults, work: { kind: 'handler', handler: 'h', payload: null } } as const;
  const rule = { cron: [], everyMs: 1_000, phaseMs: 0, timeZone: 'UTC', spreadMs: 0, times: 1 };
  return { name, ...rule, overlap: 'skip', missed: 'latest', task };
}

test('submits each of many due schedules once, during updates and a failover', async () => {
  const stage = await Stage.open(coordinator, '/many');
  const first = await stage.master('first');
  const schedules = new ScheduleStore(stage.client, stage.layout);
  const all = Array.from({ length: MANY }, (_, n) => onceSoon(`s${n}`));
  const read = async () => (await schedules.read(all.map(({ name }) => name))) as readonly StoredSchedule[];
  const submitted = async () =>
    (await read()).reduce((sum, one) => sum + (one?.ticks?.record.counts.submitted ?? 0), 0);

  await Promise.all(all.map((schedule) => schedules.write(schedule, undefined)));
  await eventually(async () => (await submitted()) > 0, { what: 'the first are submitted', deadlineMs: DEADLINE_MS });
  await stage.master('second');
  const change = async (stored: StoredSchedule) => {
    const { schedule } = stored;
    await schedules.write({ ...schedule, task: { ...schedule.task, priority: 1 } }, stored);
  };
  await Promise.all([first.stop(), ...(await read()).filter((_, n) => n % 3 === 0).map(change)]);

  const areAll = async () => (await submitted()) === MANY;
  await eventually(areAll, { what: 'all are submitted', deadlineMs: DEADLINE_MS });
  const found = await stage.client.multiRead(
    Array.from({ length: 256 }, (_, n) => {
      const bucket = n.toString(16).padStart(2, '0');
      return { op: 'getChildren', path: `${stage.layout.tasks}/${bucket}` } as const;
    }),
  );
  const tasks = found.flatMap((one) => ('children' in one ? one.children : []));
  const known = (await read()).flatMap(({ ticks }) => ticks?.record.unfinished ?? []);
  expect(tasks.toSorted()).toEqual(known.toSorted());
}, 120_000);

test.each([
  ['its own retention', { retainMs: { failed: 0 } }, { retainGraceMs: 1 }],
  ["the master's retention", {}, { retainFinishedMs: 1, retainFailedMs: 1 }],
])('counts a failure that %s deletes before the next tick, also in a new term', async (name, task, retention) => {
  const stage = await Stage.open(coordinator, `/${name.replaceAll(/\W/g, '-')}`);
  const first = await stage.master('first', retention);
  const worker = await stage.worker('w', { handlers: ['h'] });
  const schedules = new ScheduleStore(stage.client, stage.layout);
  const once = onceSoon('once');
  await schedules.write({ ...once, pauseAfterFailures: 2, task: { ...once.task, ...task } }, undefined);
  const readTicks = async () => ((await schedules.read(['once']))[0] as StoredSchedule).ticks?.record;
  const taskId = await eventually(async () => (await readTicks())?.unfinished[0], { what: 'the first tick' });
  await worker.has(taskId);
  await first.stop();
  await worker.end(taskId, { outcome: 'failed', error: { code: 'handler_failed', message: 'no' } });
  await stage.master('second', retention);
  await stage.isGone(stage.layout.task(taskId));
  expect(await readTicks()).toMatchObject({ failures: 1, unfinished: [] });
});
