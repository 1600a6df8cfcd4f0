import type { Schedule, StoredSchedule, TickCounts, TickOutcome, TickRecord } from '@reeve/schedules';
import type { TaskId } from '@reeve/tasks';
import type { TaskFate } from '../results/task-fates.ts';

/** A schedule, and how far it has come. */
export interface ScheduleReport extends Schedule {
  /** When it is due next, milliseconds since the epoch; empty while it is paused or when it is over. */
  readonly next: readonly number[];
  /** Its tasks that were unfinished at the last tick. */
  readonly unfinished: readonly TaskId[];
  /** What came of the last ticks, the newest first. */
  readonly recent: readonly TickOutcome[];
  readonly counts: TickCounts;
  /** What has become of its newest task, as long as that is kept. */
  readonly last?: TaskFate;
  /** What in its expressions is legal and rarely meant. */
  readonly warnings?: readonly string[];
  /** Why it submits nothing, or why its task does not start. */
  readonly reason?: { readonly code: ScheduleReasonCode; readonly message: string };
}

/** Why a schedule submits nothing, or why its task does not start. */
type ScheduleReasonCode = 'paused' | 'overlap' | 'too_late' | 'over' | 'not_taken_up' | 'task_waits';

interface ReportOptions {
  readonly library: typeof import('@reeve/schedules');
  readonly now: number;
  /** How many of the next ticks are told. */
  readonly ticks: number;
  /** What has become of the tasks that `tasksBehind` names. */
  readonly fates: ReadonlyMap<TaskId, TaskFate>;
}

/** The tasks whose fate says why a schedule is as it is: its newest, and one that is in the way. */
export function tasksBehind({ ticks }: StoredSchedule): readonly TaskId[] {
  if (ticks === undefined) return [];
  const newest = newestOf(ticks.record);
  const inTheWay = ticks.record.recent[0]?.because ?? ticks.record.unfinished[0];
  return [newest, inTheWay].filter((taskId) => taskId !== undefined);
}

/** All that is known of a schedule. */
export function reportOf(stored: StoredSchedule, { library, now, ticks, fates }: ReportOptions): ScheduleReport {
  const { schedule } = stored;
  const record = stored.ticks?.record;
  const counts = record?.counts ?? { submitted: 0, missed: 0, overlap: 0, tooLate: 0, paused: 0 };
  const left = schedule.times === undefined ? ticks : Math.min(ticks, schedule.times - counts.submitted);
  const nextTick = library.compileRule(schedule);
  const next: number[] = [];
  for (let at = nextTick(now); at !== undefined && next.length < left && !schedule.paused; at = nextTick(at))
    next.push(at);
  const newest = record === undefined ? undefined : newestOf(record);
  const last = newest === undefined ? undefined : fates.get(newest);
  const reason = reasonOf(stored, { next, now, fates, last });
  const warnings = library.listRuleWarnings(schedule);
  return {
    ...schedule,
    next,
    unfinished: record?.unfinished ?? [],
    recent: record?.recent ?? [],
    counts,
    ...(last && { last }),
    ...(warnings.length > 0 && { warnings }),
    ...(reason && { reason }),
  };
}

function newestOf({ recent, unfinished }: TickRecord): TaskId | undefined {
  const submitted = recent.find(({ taskId }) => taskId !== undefined)?.taskId;
  // Ids are in order of time; those that were submitted by hand are in the second list only.
  return [submitted, ...unfinished]
    .filter((taskId) => taskId !== undefined)
    .toSorted()
    .at(-1);
}

interface Known extends Pick<ReportOptions, 'now' | 'fates'> {
  readonly next: readonly number[];
  readonly last: TaskFate | undefined;
}

function reasonOf({ schedule, ticks }: StoredSchedule, known: Known): ScheduleReport['reason'] {
  const { paused } = schedule;
  if (paused !== undefined) {
    const why = paused.reason === undefined ? '' : `: ${paused.reason}`;
    return { code: 'paused', message: `paused since ${timeText(paused.since)}${why}` };
  }
  if (ticks === undefined && known.next.length > 0) {
    return { code: 'not_taken_up', message: 'no master has taken it up yet' };
  }
  const obstacle = ticks === undefined ? undefined : obstacleOf(schedule, ticks.record, known);
  if (obstacle !== undefined) return { code: 'overlap', message: obstacle };
  if (known.last?.state === 'waiting') return { code: 'task_waits', message: fateText(known.last) };
  if (known.next.length === 0) return { code: 'over', message: 'its last time is over' };
  const [newest] = ticks?.record.recent ?? [];
  if (newest?.skipped !== 'too_late') return undefined;
  return { code: 'too_late', message: `the tick of ${timeText(newest.at)} came too late` };
}

/** What keeps ticks from becoming tasks at present. */
function obstacleOf(
  { overlap }: Schedule,
  { recent, unfinished, next }: TickRecord,
  { now, fates }: Known,
): string | undefined {
  const [newest] = recent;
  const isSkipping = newest?.skipped === 'overlap';
  const taskId = isSkipping ? newest.because : unfinished[0];
  const fate = taskId === undefined ? undefined : fates.get(taskId);
  if (fate === undefined || fate.finishedAt !== undefined) return undefined;
  if (isSkipping) {
    const times = newest.missed === 0 ? 'once' : `${newest.missed + 1} times`;
    return `skipped ${times}, as ${fateText(fate)}`;
  }
  const isDue = overlap === 'wait' && next !== undefined && next <= now;
  return isDue ? `due since ${timeText(next)}, as ${fateText(fate)}` : undefined;
}

function fateText({ taskId, workerId, message }: TaskFate): string {
  return workerId === undefined ? `task ${taskId} waits: ${message}` : `task ${taskId} runs on ${workerId}`;
}

function timeText(ms: number): string {
  return new Date(ms).toISOString().replace(/\.\d+/, '');
}
