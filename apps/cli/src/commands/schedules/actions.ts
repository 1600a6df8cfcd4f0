import { formatDuration } from '@reeve/base';
import { type Context, withReeve } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { showTable } from '@reeve/command/output/table';
import { timeZone } from '@reeve/schedules';
import type { Reeve } from '@reeve/sdk';
import { formatLocalTime, renderTicks } from '../../output/ticks.ts';
import { type Changed, changeEach } from '../change-each.ts';
import { awaitTask } from '../submit/await-task.ts';
import { formatSchedule, listColumns, summarizeBackfill } from './format.ts';

/** The parsed flags of `reeve schedules run`. */
export interface RawRun {
  readonly wait?: true;
  readonly waitTimeout?: number;
}

/** The parsed flags of `reeve schedules backfill`. */
export interface RawBackfill {
  readonly from: string;
  readonly until: string;
  readonly parallel?: number;
  readonly rerun?: 'failed' | 'all';
  readonly dryRun?: true;
}

/** The parsed flags of `reeve schedules pause`. */
export interface RawPause {
  readonly reason?: string;
}

/** The parsed flags of `reeve schedules resume`. */
export interface RawResume {
  readonly missed?: true;
}

/** The parsed flags of `reeve schedules delete`. */
export interface RawDelete {
  readonly cancelTasks?: true;
}

export async function listSchedules(context: Context): Promise<void> {
  const { output, signal } = context;
  const reports = await withReeve(context, (reeve) => reeve.schedules.list({ signal }));
  await showTable(output, listColumns(output, Date.now()), reports);
  if (reports.length === 0) output.note('No schedules. Create one with "reeve schedules put".');
}

export async function getSchedule(context: Context, name: string): Promise<void> {
  const { output, signal } = context;
  const report = await withReeve(context, (reeve) => reeve.schedules.get(name, { signal }));
  const style = { output, offsetAt: timeZone(report.timeZone), now: Date.now() };
  await output.show(report, () => formatSchedule(report, style));
}

export async function nextTicks(context: Context, name: string, ticks: number): Promise<void> {
  const { output, signal } = context;
  const { next, report } = await withReeve(context, async ({ schedules }) => ({
    next: await schedules.next(name, { signal, count: ticks }),
    report: await schedules.get(name, { signal }),
  }));
  if (output.format === 'json') for (const at of next) await output.json({ at });
  else if (next.length === 0) output.note(`${name}: ${report.reason?.message ?? 'no runs remain'}`);
  else {
    await output.line(renderTicks(next, report, { output, offsetAt: timeZone(report.timeZone), now: Date.now() }));
  }
}

export async function runSchedule(context: Context, name: string, raw: RawRun): Promise<ExitCode> {
  const { output, signal } = context;
  return withReeve(context, async (reeve) => {
    const submitted = await reeve.schedules.run(name, { signal });
    const { taskId } = submitted;
    if (submitted.joined) output.note('Joined an existing task with the same unique key. Nothing was submitted.');
    const task = reeve.task(taskId);
    if (raw.wait === true || raw.waitTimeout !== undefined) {
      return awaitTask(context, { task, wait: { signal, timeoutMs: raw.waitTimeout } });
    }
    await output.show(submitted, () => taskId);
    return EXIT_CODES.ok;
  });
}

export async function backfillSchedule(context: Context, name: string, raw: RawBackfill): Promise<void> {
  const { output, signal } = context;
  const mode = raw.dryRun === true ? 'dry' : 'submit';
  const { from, until, parallel, rerun } = raw;
  const { ticks, zone } = await withReeve(context, async ({ schedules }) => ({
    ticks: await schedules.backfill(name, { from, until, parallel, rerun, mode, signal }),
    zone: (await schedules.get(name, { signal })).timeZone,
  }));
  const shown = ticks.filter(({ skipped }) => skipped === undefined || output.format === 'json');
  for (const tick of shown)
    await output.show(tick, () => `${formatLocalTime(tick.at, timeZone(zone))}  ${tick.taskId}`);
  output.note(summarizeBackfill(ticks, { isDryRun: mode === 'dry' }));
}

export function pauseSchedules(context: Context, names: readonly string[], { reason }: RawPause): Promise<ExitCode> {
  return changeSchedules(context, names, async ({ schedules }, name) => {
    const value = await schedules.pause(name, { signal: context.signal, ...(reason !== undefined && { reason }) });
    return { value, text: `${name}  ${value.reason?.message ?? 'paused'}` };
  });
}

export function resumeSchedules(context: Context, names: readonly string[], raw: RawResume): Promise<ExitCode> {
  const missed = raw.missed === true ? ('submit' as const) : undefined;
  return changeSchedules(context, names, async ({ schedules }, name) => {
    const value = await schedules.resume(name, { signal: context.signal, missed });
    const [at] = value.next;
    const when = at === undefined ? 'no runs remain' : `next run in ${formatDuration(Math.max(0, at - Date.now()))}`;
    return { value, text: `${name}  ${when}` };
  });
}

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
