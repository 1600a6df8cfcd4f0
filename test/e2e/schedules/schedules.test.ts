import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { connect, type Reeve, type TaskId, type TaskSummary } from '@reeve/sdk';
import { atTestEnd, type Engine, eventually, startReeveCoordinator, temporaryDirectory } from '@reeve/testkit';
import { Member } from '../fleet.ts';

const ROUNDS = 4;

describe('schedules', () => {
  let coordinator: Engine;
  let reeve: Reeve;
  let place: readonly string[];

  beforeAll(async () => {
    // The short tick alone would limit every session to two seconds, which only the masters need.
    coordinator = await startReeveCoordinator({ tickMs: 100, config: ['maxSessionTimeout=10000'] });
    place = ['--connect', coordinator.address, '--session-timeout', '2s'];
    const worker = new Member('worker', 'w', ['--connect', coordinator.address, '--commands', '--slots', '4']);
    worker.start();
    atTestEnd(() => worker.stop());
    await worker.ready();
    reeve = await connect({ connect: coordinator.address });
    atTestEnd(() => reeve.close());
  }, 60_000);

  async function startMaster(name: string): Promise<Member> {
    const master = new Member('master', name, place);
    master.start();
    atTestEnd(() => master.stop());
    await master.ready();
    return master;
  }

  /** Returns a schedule's tasks, grouped by tick. */
  async function tasksOf(schedule: string): Promise<ReadonlyMap<number, readonly TaskSummary[]>> {
    const byTick = new Map<number, TaskSummary[]>();
    let before: TaskId | undefined;
    do {
      const page = await reeve.list({ limit: 500, ...(before !== undefined && { before }) });
      for (const task of page.tasks) {
        if (task.spec?.schedule?.name !== schedule) continue;
        const { at } = task.spec.schedule;
        byTick.set(at, [...(byTick.get(at) ?? []), task]);
      }
      before = page.next;
    } while (before !== undefined);
    return byTick;
  }

  test('each tick submits one task while primaries are killed', async () => {
    let primary = await startMaster('m0');
    await reeve.schedules.put('beat', { everyMs: 1_000, missed: 'all', overlap: 'allow', task: { argv: ['true'] } });
    for (let round = 1; round <= ROUNDS; round += 1) {
      const backup = await startMaster(`m${round}`);
      const { submitted } = (await reeve.schedules.get('beat')).counts;
      await primary.kill();
      const goesOn = async () => (await reeve.schedules.get('beat')).counts.submitted > submitted + 1;
      await eventually(goesOn, { what: 'the next primary submits', deadlineMs: 20_000 });
      primary = backup;
    }
    await reeve.schedules.pause('beat');
    const made = async () => {
      const { counts } = await reeve.schedules.get('beat');
      return (await tasksOf('beat')).size === counts.submitted;
    };
    await eventually(made, { what: 'every tick that is counted has its task' });
    const tasks = await tasksOf('beat');
    const ticks = [...tasks.keys()].toSorted((a, b) => a - b);
    const [first = 0, last = 0] = [ticks[0], ticks.at(-1)];
    expect([...tasks.values()].filter((some) => some.length !== 1)).toEqual([]);
    expect(ticks).toHaveLength((last - first) / 1_000 + 1);
  }, 120_000);

  test('a command receives its scheduled time', async () => {
    await startMaster('told');
    const argv = ['/bin/sh', '-c', 'echo "$REEVE_SCHEDULE $REEVE_SCHEDULE_AT"'];
    await reeve.schedules.put('told', { everyMs: 1_000, times: 1, task: { argv } });
    await eventually(async () => (await tasksOf('told')).size === 1, {
      what: 'the first tick is submitted',
      deadlineMs: 20_000,
    });
    const [[at, [task]]] = [...(await tasksOf('told'))] as [[number, [TaskSummary]]];
    const { stdout } = (await reeve.task(task.taskId).result()) as { stdout: string };
    expect(stdout).toBe(`told ${new Date(at).toISOString()}\n`);
    expect(await reeve.schedules.get('told')).toMatchObject({ next: [], reason: { code: 'over' } });
  }, 60_000);

  test('a tick joins a task with the same unique key, and records its id', async () => {
    await startMaster('unique');
    const task = { argv: ['sleep', '60'], unique: 'nightly' };
    const other = await reeve.submitCommand(task.argv, { unique: task.unique });
    await reeve.schedules.put('joining', { everyMs: 1_000, overlap: 'allow', task });
    const counts = async () => (await reeve.schedules.get('joining')).counts;
    await eventually(async () => (await counts()).overlap > 0, { what: 'a tick is skipped', deadlineMs: 20_000 });
    expect((await reeve.schedules.get('joining')).recent[0]).toMatchObject({
      skipped: 'overlap',
      because: other.taskId,
    });
    expect(await reeve.schedules.run('joining')).toEqual({ taskId: other.taskId, joined: true });
    await other.cancel();
    await eventually(async () => (await counts()).submitted === 1, {
      what: 'the next one is made',
      deadlineMs: 20_000,
    });
    const [own] = [...(await tasksOf('joining')).values()].flat();
    expect(await reeve.submitCommand(task.argv, { unique: task.unique })).toMatchObject({ taskId: own?.taskId });
    await reeve.schedules.delete('joining');
    await reeve.task(own?.taskId as TaskId).cancel();
  }, 60_000);

  test('putting the same schedule changes nothing, and an invalid one is rejected before it is written', async () => {
    await startMaster('again');
    const rule = { cron: '30 2 * * *', timeZone: 'Europe/Berlin', lateMs: 3_600_000, times: 3 } as const;
    const request = { ...rule, task: { handler: 'report' } };
    const results = await Promise.all(Array.from({ length: 10 }, () => reeve.schedules.put('nightly', request)));
    expect(results.map(({ result }) => result).toSorted()).toEqual(['created', ...Array(9).fill('unchanged')]);
    await expect(reeve.schedules.put('nightly', { ...request, cron: '0 0 30 2 *' })).rejects.toMatchObject({
      code: 'invalid_schedule',
      message: expect.stringContaining('never fires'),
    });
    expect((await reeve.schedules.get('nightly')).cron).toEqual(['30 2 * * *']);
    await reeve.schedules.delete('nightly');
    await expect(reeve.schedules.get('nightly')).rejects.toMatchObject({ code: 'schedule_unknown' });
  }, 60_000);

  test.each([
    ['one after the other', { overlap: 'skip' }, {}, 1],
    ['so many at a time as is said', { overlap: 'skip' }, { parallel: 2 }, 2],
    ['so many at a time, also where any number may run', { overlap: 'allow' }, { parallel: 2 }, 2],
  ] as const)(
    'a backfill runs %s, and repeating it afterwards adds nothing',
    async (_, policy, how, most) => {
      await startMaster('backfill');
      const go = join(temporaryDirectory(), 'go');
      const task = { argv: ['/bin/sh', '-c', `until [ -e ${go} ]; do sleep 0.05; done`] };
      // A backfill ignores the start, which prevents a real tick at midnight.
      await reeve.schedules.put('daily', { cron: '@daily', from: '2090-01-01', ...policy, task });
      const week = { from: '2026-01-05', until: '2026-01-10', ...how };
      const ticks = await reeve.schedules.backfill('daily', week);
      const states = async () => {
        const found = await Promise.all(ticks.map(({ taskId }) => reeve.task(taskId).describe()));
        return found.map(({ state }) => state).join(' ');
      };
      const expected = ['running', 'running', 'waiting', 'waiting', 'waiting'].fill('waiting', most).join(' ');
      await eventually(async () => (await states()) === expected, { what: expected, deadlineMs: 20_000 });
      // A task submitted later starts, which shows that slots were free.
      await (await reeve.submitCommand(['true'])).result();
      expect(await states()).toBe(expected);
      writeFileSync(go, '');
      const areDone = async () => /^(succeeded ?){5}$/.test(await states());
      await eventually(areDone, { what: 'all tasks finish', deadlineMs: 20_000 });
      const skipped = ticks.map((tick) => ({ ...tick, skipped: 'succeeded' }));
      expect(await reeve.schedules.backfill('daily', week)).toEqual(skipped);
      expect(await reeve.schedules.backfill('daily', { ...week, from: '2026-01-07' })).toEqual(skipped.slice(2));
      const rerun = await reeve.schedules.backfill('daily', { ...week, rerun: 'all', mode: 'dry' });
      expect(rerun.map(({ repeats }) => repeats)).toEqual(ticks.map(({ taskId }) => taskId));
      expect((await tasksOf('daily')).size).toBe(ticks.length);
      await reeve.schedules.delete('daily');
    },
    60_000,
  );

  test('a schedule whose tasks fail pauses itself until it is resumed', async () => {
    await startMaster('failing');
    const task = { argv: ['/bin/sh', '-c', 'exit 3'] };
    await reeve.schedules.put('failing', { everyMs: 1_000, pauseAfterFailures: 2, task });
    const paused = async () => (await reeve.schedules.get('failing')).paused !== undefined;
    await eventually(paused, { what: 'the schedule pauses', deadlineMs: 20_000 });
    const { counts, reason } = await reeve.schedules.get('failing');
    expect({ counts, reason }).toMatchObject({
      counts: { submitted: 2 },
      reason: { code: 'paused', message: expect.stringMatching(/\b2 .*code 3/) },
    });
    await reeve.schedules.resume('failing');
    const again = async () => (await reeve.schedules.get('failing')).counts.submitted === 4 && paused();
    await eventually(again, { what: 'the schedule reaches the failure limit again', deadlineMs: 20_000 });
    await reeve.schedules.delete('failing');
  }, 60_000);
});
