import type { Reeve } from '@reeve/sdk';
import { type Context, withReeve } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { formatDuration } from '../../input/duration.ts';
import { count } from '../../output/format.ts';
import { formatWall } from '../../output/ticks.ts';
import { type Changed, changeEach } from '../change-each.ts';
import { awaitTask } from '../tasks/await-task.ts';

/** The options of `reeve schedules run`, as commander gives them. */
export interface RawRun {
  readonly wait?: true;
  readonly waitTimeout?: number;
}

/** The options of `reeve schedules backfill`, as commander gives them. */
export interface RawBackfill {
  readonly from: string;
  readonly until: string;
  readonly parallel?: number;
  readonly dryRun?: true;
}

/** The options of `reeve schedules pause`, as commander gives them. */
export interface RawPause {
  readonly reason?: string;
}

/** The options of `reeve schedules resume`, as commander gives them. */
export interface RawResume {
  readonly missed?: true;
}

/** The options of `reeve schedules delete`, as commander gives them. */
export interface RawDelete {
  readonly cancelTasks?: true;
}

/** `reeve schedules run`. */
export async function runSchedule(context: Context, name: string, raw: RawRun): Promise<ExitCode> {
  const { output, signal } = context;
  return withReeve(context, async (reeve) => {
    const submitted = await reeve.schedules.run(name, { signal });
    const { taskId } = submitted;
    if (submitted.joined) output.note('joined a task with the same unique key: nothing was submitted');
    const task = reeve.task(taskId);
    if (raw.wait === true || raw.waitTimeout !== undefined) {
      return awaitTask(context, { task, wait: { signal, timeoutMs: raw.waitTimeout } });
    }
    await output.show(submitted, () => taskId);
    return EXIT_CODES.ok;
  });
}

/** `reeve schedules backfill`. */
export async function backfillSchedule(context: Context, name: string, raw: RawBackfill): Promise<ExitCode> {
  const { output, signal } = context;
  const mode = raw.dryRun === true ? 'dry' : 'submit';
  const { from, until, parallel } = raw;
  const { ticks, timeZone } = await withReeve(context, async ({ schedules }) => ({
    ticks: await schedules.backfill(name, { from, until, parallel, mode, signal }),
    timeZone: (await schedules.get(name, { signal })).timeZone,
  }));
  const { timeZone: offsetsIn } = await import('@reeve/schedules');
  for (const tick of ticks)
    await output.show(tick, () => `${formatWall(tick.at, offsetsIn(timeZone))}  ${tick.taskId}`);
  output.note(`${count(ticks.length, 'task')} ${mode === 'dry' ? 'would be submitted' : 'submitted'}`);
  return EXIT_CODES.ok;
}

/** `reeve schedules pause`. */
export function pauseSchedules(context: Context, names: readonly string[], { reason }: RawPause): Promise<ExitCode> {
  return changeSchedules(context, names, async ({ schedules }, name) => {
    const value = await schedules.pause(name, { signal: context.signal, ...(reason !== undefined && { reason }) });
    return { value, text: `${name}  ${value.reason?.message ?? 'paused'}` };
  });
}

/** `reeve schedules resume`. */
export function resumeSchedules(context: Context, names: readonly string[], raw: RawResume): Promise<ExitCode> {
  const missed = raw.missed === true ? ('submit' as const) : undefined;
  return changeSchedules(context, names, async ({ schedules }, name) => {
    const value = await schedules.resume(name, { signal: context.signal, missed });
    const [at] = value.next;
    const when = at === undefined ? 'is not due any more' : `due in ${formatDuration(Math.max(0, at - Date.now()))}`;
    return { value, text: `${name}  ${when}` };
  });
}

/** `reeve schedules delete`. */
export function deleteSchedules(
  context: Context,
  names: readonly string[],
  { cancelTasks }: RawDelete,
): Promise<ExitCode> {
  const tasks = cancelTasks === true ? ('cancel' as const) : undefined;
  return changeSchedules(context, names, async ({ schedules }, name) => {
    await schedules.delete(name, { signal: context.signal, tasks });
    return { value: { name, result: 'deleted' }, text: `${name}  deleted` };
  });
}

function changeSchedules(
  context: Context,
  names: readonly string[],
  change: (reeve: Reeve, name: string) => Promise<Changed>,
): Promise<ExitCode> {
  return withReeve(context, (reeve) =>
    changeEach(context, names, { about: (name) => ({ name }), change: (name) => change(reeve, name) }),
  );
}
