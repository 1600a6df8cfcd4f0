import type { TaskId, TaskSpec } from '@reeve/tasks';

/** The task template of a schedule: a spec without the times of an individual task. */
export type ScheduledTask = Omit<TaskSpec, 'submittedAt' | 'notBefore' | 'schedule'>;

/** When a schedule fires: by cron expressions or at a fixed interval. */
export interface ScheduleRule {
  /** Cron expressions; the schedule fires when any of them matches. Empty for an interval. */
  readonly cron: readonly string[];
  /** The interval in milliseconds, aligned to the epoch. 0 with cron expressions. */
  readonly everyMs: number;
  /** The offset of the interval's ticks, in milliseconds. */
  readonly phaseMs: number;
  /** The IANA time zone of the cron expressions. */
  readonly timeZone: string;
  /** Maximum start delay in milliseconds. The actual delay is constant for a schedule name. */
  readonly spreadMs: number;
  /** The start time, inclusive. */
  readonly from?: number;
  /** Excluded dates in the schedule's time zone, such as `2026-12-25`. Sorted. */
  readonly except?: readonly string[];
}

/** A stored schedule (znode `schedules/<bucket>/<name>`). */
export interface Schedule extends ScheduleRule {
  readonly name: string;
  /** The end time, exclusive. */
  readonly until?: number;
  /** Maximum number of ticks to submit. */
  readonly times?: number;
  /** What happens at a tick while an earlier task of the schedule is unfinished. */
  readonly overlap: 'skip' | 'wait' | 'replace' | 'allow';
  /** What to submit when several ticks are due at once: one task for the latest, or one for each. */
  readonly missed: 'latest' | 'all';
  /** Skips ticks that are more than this many milliseconds late. Default: no limit. */
  readonly lateMs?: number;
  /** Pauses the schedule after this many consecutive failed tasks. */
  readonly pauseAfterFailures?: number;
  readonly paused?: Pause;
  /** If set, the ticks of the last pause are treated as missed ticks. Otherwise they are skipped. */
  readonly afterPause?: 'missed';
  /** The source, such as a file name, that it was applied from. Pruning deletes schedules by source. */
  readonly source?: string;
  /** The names of the person or application that last changed the definition. */
  readonly by?: readonly string[];
  readonly task: ScheduledTask;
}

/** When and why a schedule was paused. */
export interface Pause {
  readonly since: number;
  readonly reason?: string;
}

/** The number of ticks per outcome. Every tick is counted exactly once. */
export interface TickCounts {
  readonly submitted: number;
  /** Ticks that were merged into a later one. */
  readonly missed: number;
  /** Ticks that were skipped because an earlier task was unfinished. */
  readonly overlap: number;
  readonly tooLate: number;
  readonly paused: number;
}

/** The outcome of one tick, or of several consecutive ticks. */
export interface TickOutcome {
  /** The scheduled time; for several ticks, that of the last. */
  readonly at: number;
  /** The submitted task. */
  readonly taskId?: TaskId;
  /** Why no task was submitted. */
  readonly skipped?: 'overlap' | 'too_late' | 'paused';
  /** The unfinished task that blocked the tick. */
  readonly because?: TaskId;
  /** The number of preceding ticks that this entry also covers. */
  readonly missed: number;
}

/** Stands for the definition in a progress record that a migration has copied, because the definition has a new czxid. */
export const COPIED_CZXID = -1;

/** The progress of a schedule (znode `ticks/<bucket>/<name>`). The primary updates it with each tick. */
export interface TickRecord {
  /** Identifies the definition, so that a schedule that is deleted and recreated starts over. */
  readonly czxid: number;
  /** The serialized rule that the cursor refers to. */
  readonly rule: string;
  /** All ticks up to this time have been processed. */
  readonly cursor: number;
  /** The last tick that got a task. */
  readonly lastSubmitted?: number;
  /** The first tick after the cursor, if any. */
  readonly next?: number;
  /** The schedule's tasks that were unfinished when this record was written. */
  readonly unfinished: readonly TaskId[];
  /** The latest outcomes, newest first. */
  readonly recent: readonly TickOutcome[];
  readonly counts: TickCounts;
  /** How many of the submitted tasks belong to an earlier timing. They do not count towards `times`. */
  readonly earlierRuns?: number;
  /** Ticks since this time fall into a pause. */
  readonly pausedAt?: number;
  /** Ticks that are merged into the next one, and are already counted. */
  readonly merged?: number;
  /** The number of consecutive failures among the most recently finished tasks. */
  readonly failures?: number;
  /** The tasks of "run now" and of backfills, which are no ticks: their number, and the last one submitted. */
  readonly manual?: { readonly runs: number; readonly taskId: TaskId };
}
