import type { ScheduleReport, TaskFate, TickOutcome } from '@reeve/sdk';
import { type Context, withReeve } from '../../context.ts';
import type { ExitCode } from '../../exit-codes.ts';
import { formatDuration } from '../../input/duration.ts';
import { type Detail, renderDetails } from '../../output/details.ts';
import { ago, count, demandsText, describeWork, paintState, tagsText } from '../../output/format.ts';
import type { Output } from '../../output/output.ts';
import { describeRule, exactDuration } from '../../output/rule.ts';
import { type Column, renderTable } from '../../output/table.ts';
import { formatWall, precisionOf, renderTicks } from '../../output/ticks.ts';

const WHAT_MAX = 40;

/** `reeve schedules list`. */
export async function listSchedules(context: Context): Promise<ExitCode | undefined> {
  const { output, signal } = context;
  const reports = await withReeve(context, (reeve) => reeve.schedules.list({ signal }));
  if (output.format === 'json') for (const report of reports) await output.json(report);
  else if (reports.length > 0) await output.line(renderTable(columnsOf(output, Date.now()), reports, output));
  else output.note('There are no schedules. See "reeve schedules put --help".');
  return undefined;
}

function columnsOf({ colors }: Output, now: number): readonly Column<ScheduleReport>[] {
  return [
    { head: 'SCHEDULE', text: ({ name }) => name },
    { head: 'WHEN', text: describeRule },
    {
      head: 'NEXT',
      text: ({ next: [at] }) => (at === undefined ? '-' : `in ${formatDuration(Math.max(0, at - now))}`),
    },
    {
      head: 'LAST',
      text: ({ last }) => (last === undefined ? '' : fateText(last, now)),
      paint: ({ last }) => (last === undefined ? (text) => text : paintState(last.state, colors)),
    },
    { head: 'WHAT', text: ({ task }) => describeWork(task), widthMax: WHAT_MAX },
    { head: 'NOTE', text: noteOf, paint: () => colors.yellow },
  ];
}

/** What needs a person: why nothing is submitted, or why the last task failed. */
function noteOf({ reason, last }: ScheduleReport): string {
  const isWell = last === undefined || last.state === 'succeeded' || last.state === 'cancelled';
  return reason?.message ?? (isWell ? '' : (last.message ?? ''));
}

function fateText({ state, finishedAt }: TaskFate, now: number): string {
  return finishedAt === undefined ? state : `${state} ${ago(finishedAt, now)} ago`;
}

/** `reeve schedules get`. */
export async function getSchedule(context: Context, name: string): Promise<ExitCode | undefined> {
  const { output, signal } = context;
  const report = await withReeve(context, (reeve) => reeve.schedules.get(name, { signal }));
  const { timeZone } = await import('@reeve/schedules');
  const style = { output, offsetAt: timeZone(report.timeZone), now: Date.now() };
  await output.show(report, () => formatSchedule(report, style));
  return undefined;
}

/** `reeve schedules next`. */
export async function nextTicks(context: Context, name: string, ticks: number): Promise<ExitCode | undefined> {
  const { output, signal } = context;
  const { next, report } = await withReeve(context, async ({ schedules }) => ({
    next: await schedules.next(name, { signal, count: ticks }),
    report: await schedules.get(name, { signal }),
  }));
  if (output.format === 'json') for (const at of next) await output.json({ at });
  else if (next.length === 0) output.note(`${name}: ${report.reason?.message ?? 'is not due any more'}`);
  else {
    const { timeZone } = await import('@reeve/schedules');
    await output.line(renderTicks(next, report, { output, offsetAt: timeZone(report.timeZone), now: Date.now() }));
  }
  return undefined;
}

type Style = Parameters<typeof renderTicks>[2];

/** All that is known of a schedule, for people. */
function formatSchedule(schedule: ScheduleReport, style: Style): string {
  const { task, next, recent, counts, last } = schedule;
  const precision = precisionOf(recent.map(({ at }) => at));
  const wall = (at: number | undefined) => (at === undefined ? undefined : formatWall(at, style.offsetAt));
  const details: readonly Detail[] = [
    ['schedule', schedule.name],
    ['when', describeRule(schedule)],
    ['from', wall(schedule.from)],
    ['until', wall(schedule.until)],
    ['except', schedule.except?.join(', ')],
    ['mind that', schedule.warnings?.join('\n')],
    ['state', schedule.reason?.message],
    [task.work.kind, describeWork(task)],
    ['queue', task.queue],
    ['tags', tagsText(task.tags)],
    ['only on', demandsText(task)],
    ['overlap', schedule.overlap],
    ['missed', missedOf(schedule)],
    ['paused', pausedOf(schedule)],
    ['times', `${count(counts.submitted, 'task')} submitted${skippedOf(schedule)}`],
    ['last', last === undefined ? undefined : describeLast(last, style)],
    ['next', next.length === 0 ? undefined : renderTicks(next, schedule, style)],
    [
      'before',
      recent.length === 0
        ? undefined
        : recent.map((tick) => `${formatWall(tick.at, style.offsetAt, precision)}  ${describeTick(tick)}`).join('\n'),
    ],
  ];
  return renderDetails(details, style.output);
}

function describeLast(last: TaskFate, { output, now }: Style): string {
  const { taskId, state, message } = last;
  const text = paintState(state, output.colors)(fateText(last, now));
  return `task ${taskId} ${text}${message === undefined ? '' : `: ${message}`}`;
}

function pausedOf({ pauseAfterFailures: most }: ScheduleReport): string | undefined {
  return most === undefined ? undefined : `after ${count(most, 'failure')} in a row`;
}

function missedOf({ missed, lateMs }: ScheduleReport): string {
  return lateMs === undefined ? missed : `${missed}, at most ${exactDuration(lateMs)} late`;
}

function skippedOf({ counts, times }: ScheduleReport): string {
  const parts = [
    times === undefined ? '' : ` of ${times}`,
    counts.missed === 0 ? '' : `, ${counts.missed} missed`,
    counts.overlap === 0 ? '' : `, ${counts.overlap} skipped for overlap`,
    counts.tooLate === 0 ? '' : `, ${counts.tooLate} too late`,
    counts.paused === 0 ? '' : `, ${counts.paused} paused`,
  ];
  return parts.join('');
}

const SKIPPED = { overlap: 'skipped for', too_late: 'too late', paused: 'paused' } as const;

function describeTick({ taskId, skipped, because, missed }: TickOutcome): string {
  const what = skipped === undefined ? `task ${taskId}` : `${SKIPPED[skipped]} ${because ?? ''}`.trimEnd();
  const others = missed === 0 ? '' : `, and ${count(missed, 'time')} before it`;
  return `${what}${others}`;
}
