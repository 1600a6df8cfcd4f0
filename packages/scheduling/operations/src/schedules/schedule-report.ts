import type { Schedule, StoredSchedule, TickCounts, TickOutcome, TickRecord } from '@reeve/schedules';
import type { TaskId } from '@reeve/tasks';
import type { TaskFate } from './task-fates.ts';

/** A schedule and its status. */
export interface ScheduleReport extends Schedule {
  /** The next run times in milliseconds since the epoch; empty if the schedule is paused or has ended. */
  readonly next: readonly number[];
  /** Its tasks that were unfinished at the last tick. */
  readonly unfinished: readonly TaskId[];
  /** The outcomes of the latest ticks, newest first. */
  readonly recent: readonly TickOutcome[];
  readonly counts: TickCounts;
  /** The number of tasks from `run()` and `backfill()`, if there are any. `counts` leaves them out. */
  readonly manualRuns?: number;
  /** The state of its newest task, while that is retained. */
  readonly last?: TaskFate;
  /** With `times`, the number of runs that are left. */
  readonly runsLeft?: number;
  /** Parts of its cron expressions that are valid but probably unintended. */
  readonly warnings?: readonly string[];
  /** Why it submits nothing, or why its task does not start. */
  readonly reason?: { readonly code: ScheduleReasonCode; readonly message: string };
}

type ScheduleReasonCode = 'paused' | 'overlap' | 'too_late' | 'over' | 'not_taken_up' | 'task_waits';

interface ReportOptions {
  readonly library: typeof import('@reeve/schedules');
  readonly now: number;
  /** The number of upcoming ticks to report. */
  readonly ticks: number;
  /** The states of the tasks from `listRelevantTasks`. */
  readonly fates: ReadonlyMap<TaskId, TaskFate>;
}

/** Lists the tasks that explain a schedule's status: the newest, and one that blocks it. */
export function listRelevantTasks({ ticks }: StoredSchedule): readonly TaskId[] {
  if (ticks === undefined) return [];
  const newest = findNewestTask(ticks.record);
  const inTheWay = ticks.record.recent[0]?.because ?? ticks.record.unfinished[0];
  return [newest, inTheWay].filter((taskId) => taskId !== undefined);
}

export function buildReport(stored: StoredSchedule, { library, now, ticks, fates }: ReportOptions): ScheduleReport {
  const { schedule } = stored;
  const record = stored.ticks?.record;
  const counts = record?.counts ?? { submitted: 0, missed: 0, overlap: 0, tooLate: 0, paused: 0 };
  // The primary may not have seen the latest change yet.
  const progress = library.currentProgress(schedule, { czxid: stored.czxid, at: stored.mtime, before: record });
  const runsLeft = library.countRunsLeft(schedule, progress);
  const left = Math.min(ticks, runsLeft);
  const nextTick = library.compileRule(schedule);
  const next: number[] = [];
  for (let at = nextTick(now); at !== undefined && next.length < left && !schedule.paused; at = nextTick(at))
    next.push(at);
  const newest = record === undefined ? undefined : findNewestTask(record);
  const last = newest === undefined ? undefined : fates.get(newest);
  const reason = explainStatus(stored, { next, now, fates, last });
  const warnings = library.listRuleWarnings(schedule);
  return {
    ...schedule,
    next,
    unfinished: record?.unfinished ?? [],
    recent: record?.recent ?? [],
    counts,
    ...(record?.manual && { manualRuns: record.manual.runs }),
    ...(schedule.times !== undefined && { runsLeft }),
    ...(last && { last }),
    ...(warnings.length > 0 && { warnings }),
    ...(reason && { reason }),
  };
}

function findNewestTask({ recent, unfinished, manual }: TickRecord): TaskId | undefined {
  const submitted = recent.find(({ taskId }) => taskId !== undefined)?.taskId;
  // Ids sort by time.
  return [submitted, manual?.taskId, ...unfinished]
    .filter((taskId) => taskId !== undefined)
    .toSorted()
    .at(-1);
}

interface StatusFacts extends Pick<ReportOptions, 'now' | 'fates'> {
  readonly next: readonly number[];
  readonly last: TaskFate | undefined;
}

function explainStatus({ schedule, ticks }: StoredSchedule, known: StatusFacts): ScheduleReport['reason'] {
  const { paused } = schedule;
  if (paused !== undefined) {
    const why = paused.reason === undefined ? '' : `: ${paused.reason}`;
    return { code: 'paused', message: `paused since ${formatTime(paused.since)}${why}` };
  }
  if (ticks === undefined && known.next.length > 0) {
    return { code: 'not_taken_up', message: 'no master has loaded it yet' };
  }
  const obstacle = ticks === undefined ? undefined : describeBlocker(schedule, ticks.record, known);
  if (obstacle !== undefined) return { code: 'overlap', message: obstacle };
  if (known.last?.state === 'waiting') return { code: 'task_waits', message: describeTask(known.last) };
  if (known.next.length === 0) return { code: 'over', message: 'ended: no runs remain' };
  const [newest] = ticks?.record.recent ?? [];
  if (newest?.skipped !== 'too_late') return undefined;
  return { code: 'too_late', message: `the run at ${formatTime(newest.at)} was skipped as too late` };
}

/** Describes the task that currently blocks the ticks, if any. */
function describeBlocker(
  { overlap }: Schedule,
  { recent, unfinished, next }: TickRecord,
  { now, fates }: StatusFacts,
): string | undefined {
  const [newest] = recent;
  const isSkipping = newest?.skipped === 'overlap';
  const taskId = isSkipping ? newest.because : unfinished[0];
  const fate = taskId === undefined ? undefined : fates.get(taskId);
  if (fate === undefined || fate.finishedAt !== undefined) return undefined;
  if (isSkipping) {
    const times = newest.missed === 0 ? 'once' : `${newest.missed + 1} times`;
    return `skipped ${times} because ${describeTask(fate)}`;
  }
  const isDue = overlap === 'wait' && next !== undefined && next <= now;
  return isDue ? `due since ${formatTime(next)}, but ${describeTask(fate)}` : undefined;
}

function describeTask({ taskId, workerId, message }: TaskFate): string {
  return workerId === undefined ? `task ${taskId} is waiting: ${message}` : `task ${taskId} is running on ${workerId}`;
}

function formatTime(ms: number): string {
  return new Date(ms).toISOString().replace(/\.\d+/, '');
}
