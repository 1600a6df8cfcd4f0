import { formatDuration, formatExactDuration } from '@reeve/base';
import { type Detail, renderDetails } from '@reeve/command/output/details';
import { ago, count, describeWork, paintState, tagsText } from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import type { Column } from '@reeve/command/output/table';
import type { BackfilledTick, ScheduleReport, TaskFate, TickOutcome } from '@reeve/sdk';
import { describeRule } from '../../output/rule.ts';
import { listDemands } from '../../output/task-settings.ts';
import { choosePrecision, formatLocalTime, renderTicks } from '../../output/ticks.ts';

const TASK_WIDTH_MAX = 40;

export function listColumns({ colors }: Output, now: number): readonly Column<ScheduleReport>[] {
  return [
    { head: 'SCHEDULE', text: ({ name }) => name },
    { head: 'WHEN', text: describeRule },
    {
      head: 'NEXT',
      text: ({ next: [at] }) => (at === undefined ? '-' : `in ${formatDuration(Math.max(0, at - now))}`),
    },
    {
      head: 'LAST',
      text: ({ last }) => (last === undefined ? '' : formatLastTask(last, now)),
      paint: ({ last }) => (last === undefined ? (text) => text : paintState(last.state, colors)),
    },
    { head: 'TASK', text: ({ task }) => describeWork(task), widthMax: TASK_WIDTH_MAX },
    { head: 'NOTE', text: formatNote, paint: () => colors.yellow },
  ];
}

/** Explains why nothing is submitted, or why the last task failed. */
function formatNote({ reason, last }: ScheduleReport): string {
  const isWell = last === undefined || last.state === 'succeeded' || last.state === 'cancelled';
  return reason?.message ?? (isWell ? '' : (last.message ?? ''));
}

function formatLastTask({ state, finishedAt }: TaskFate, now: number): string {
  return finishedAt === undefined ? state : `${state} ${ago(finishedAt, now)} ago`;
}

type Style = Parameters<typeof renderTicks>[2];

export function formatSchedule(schedule: ScheduleReport, style: Style): string {
  const { task, next, recent, counts, last } = schedule;
  const precision = choosePrecision(recent.map(({ at }) => at));
  const wall = (at: number | undefined) => (at === undefined ? undefined : formatLocalTime(at, style.offsetAt));
  const details: readonly Detail[] = [
    ['schedule', schedule.name],
    ['when', describeRule(schedule)],
    ['from', wall(schedule.from)],
    ['until', wall(schedule.until)],
    ['except', schedule.except?.join(', ')],
    ['warning', schedule.warnings?.join('\n')],
    ['state', schedule.reason?.message],
    [task.work.kind, describeWork(task)],
    ['queue', task.queue],
    ['fairness key', task.fairnessKey],
    ['tags', tagsText(task.tags)],
    ...listDemands(task),
    ['start within', task.startWithinMs === undefined ? undefined : formatDuration(task.startWithinMs)],
    ['deadline', task.deadlineMs === undefined ? undefined : formatDuration(task.deadlineMs)],
    ['overlap', schedule.overlap],
    ['missed', formatMissed(schedule)],
    ['auto-pause', formatAutoPause(schedule)],
    [
      'runs',
      `${count(counts.submitted, 'task')} submitted${formatSkipped(schedule)}${schedule.manualRuns ? `; ${count(schedule.manualRuns, 'manual run')}` : ''}`,
    ],
    ['last', last === undefined ? undefined : describeLast(last, style)],
    ['next', next.length === 0 ? undefined : renderTicks(next, schedule, style)],
    [
      'history',
      recent.length === 0
        ? undefined
        : recent
            .map((tick) => `${formatLocalTime(tick.at, style.offsetAt, precision)}  ${describeTick(tick)}`)
            .join('\n'),
    ],
  ];
  return renderDetails(details, style.output);
}

function describeLast(last: TaskFate, { output, now }: Style): string {
  const { taskId, state, message } = last;
  const text = paintState(state, output.colors)(formatLastTask(last, now));
  return `task ${taskId} ${text}${message === undefined ? '' : `: ${message}`}`;
}

function formatAutoPause({ pauseAfterFailures: most }: ScheduleReport): string | undefined {
  return most === undefined ? undefined : `after ${count(most, 'consecutive failure')}`;
}

function formatMissed({ missed, lateMs }: ScheduleReport): string {
  return lateMs === undefined ? missed : `${missed}, at most ${formatExactDuration(lateMs)} late`;
}

function formatSkipped({ counts, runsLeft }: ScheduleReport): string {
  const parts = [
    runsLeft === undefined ? '' : ` of ${counts.submitted + runsLeft}`,
    counts.missed === 0 ? '' : `, ${counts.missed} missed`,
    counts.overlap === 0 ? '' : `, ${counts.overlap} skipped for overlap`,
    counts.tooLate === 0 ? '' : `, ${counts.tooLate} too late`,
    counts.paused === 0 ? '' : `, ${counts.paused} paused`,
  ];
  return parts.join('');
}

const SKIPPED = { overlap: 'skipped: overlaps', too_late: 'skipped: too late', paused: 'paused' } as const;

function describeTick({ taskId, skipped, because, missed }: TickOutcome): string {
  const what = skipped === undefined ? `task ${taskId}` : `${SKIPPED[skipped]} ${because ?? ''}`.trimEnd();
  const others = missed === 0 ? '' : ` (and ${count(missed, 'earlier run')})`;
  return `${what}${others}`;
}

/** Summarizes a backfill: how many runs it submitted, repeated and skipped. */
export function summarizeBackfill(
  ticks: readonly BackfilledTick[],
  { isDryRun }: { readonly isDryRun: boolean },
): string {
  const skipped = ticks.flatMap((tick) => tick.skipped ?? []);
  const repeated = ticks.filter((tick) => tick.repeats !== undefined).length;
  const uncertain = ticks.filter((tick) => tick.mayRepeat).length;
  const lines = [`${count(ticks.length - skipped.length, 'task')} ${isDryRun ? 'would be submitted' : 'submitted'}`];
  if (repeated > 0) lines.push(`${repeated} of them ran before.`);
  if (uncertain > 0)
    lines.push(
      `${uncertain} of them may have run before: the schedule was active then, but no task is retained or archived.${isDryRun ? ' Submitting them requires --rerun all.' : ''}`,
    );
  if (skipped.length > 0) {
    const states = [...new Set(skipped)].map((state) => `${skipped.filter((one) => one === state).length} ${state}`);
    lines.push(
      `Skipped ${count(skipped.length, 'run')} already submitted (${states.join(', ')}). To repeat finished runs, add --rerun failed or --rerun all.`,
    );
  }
  return lines.join('\n');
}
