import type { PlannedTick, ScheduleStore, StoredSchedule } from '@reeve/schedules';
import type { NewTask, TaskId } from '@reeve/tasks';
import { ReeveError } from '../reeve-error.ts';
import { existing, repeated, type Submitted } from './schedule-writes.ts';

const BACKFILL_MAX = 10_000;
const PARALLEL_MAX = 100;

/**
 * Submits tasks of a schedule beside its ticks, so many of which may run at a time. Its first turn, which makes its record,
 * may be still to come.
 */
export async function submit<T extends NewTask>(
  store: ScheduleStore,
  { name, parallel = 1 }: { readonly name: string; readonly parallel?: number | undefined },
  tasksOf: (stored: StoredSchedule) => readonly T[],
): Promise<readonly T[] | { readonly takenBy: TaskId }> {
  let tasks: readonly T[] = [];
  const written = await repeated<Submitted>(async () => {
    const stored = await existing(store, name);
    tasks = tasksOf(stored);
    return tasks.length === 0 ? 'written' : store.submit(stored, tasks, parallel);
  });
  if (written === 'written') return tasks;
  if (typeof written === 'object') return written;
  const advice = 'Is a master there? "reeve status" tells.';
  throw new ReeveError({ code: 'refused', advice }, `no master has taken up the schedule ${name} yet`);
}

type Span = {
  readonly from: number;
  readonly until: number;
  readonly library: typeof import('@reeve/schedules');
  readonly now: number;
  readonly parallel: number | undefined;
};

/** The tasks of the ticks in a time that is over, by the present rule. */
export function backfillOf(stored: StoredSchedule, span: Span): readonly (NewTask & PlannedTick)[] {
  const { schedule } = stored;
  const { library, now, parallel } = span;
  return ticksToFill(stored, span).map((task, index) => {
    const { taskId: _, ...tick } = task;
    const scheduled = { name: schedule.name, ...tick, lateMs: Math.max(0, now - tick.at), reason: 'backfill' } as const;
    const spec =
      parallel === undefined
        ? library.buildTickSpec(schedule, scheduled, now)
        : library.buildLaneSpec(schedule, index % parallel, { tick: scheduled, now });
    return { ...task, spec };
  });
}

/** These ticks, and the ids that their tasks have: what is only counted needs no more. */
export function ticksToFill(
  { schedule, czxid }: StoredSchedule,
  { from, until, library, now, parallel }: Span,
): readonly (PlannedTick & Pick<NewTask, 'taskId'>)[] {
  checkWhole(schedule, { from, until, parallel });
  const { from: _, until: __, ...unbounded } = schedule;
  const next = library.compileRule(unbounded);
  const ticks: (PlannedTick & Pick<NewTask, 'taskId'>)[] = [];
  let previousAt: number | undefined;
  for (let at = next(from - 1); at !== undefined && at < until; at = next(at)) {
    if (at > now) {
      const advice = 'What is still to come, the schedule submits itself: take an earlier end.';
      throw new ReeveError({ code: 'invalid_argument', advice }, `${new Date(at).toISOString()} is not over yet`);
    }
    if (ticks.length >= BACKFILL_MAX) {
      throw new ReeveError(
        { code: 'invalid_argument' },
        `these are more than ${BACKFILL_MAX} ticks: take a shorter time`,
      );
    }
    const taskId = library.rangeBackfillTaskId(
      { name: schedule.name, czxid, at },
      { from, until, index: ticks.length },
    );
    ticks.push({ at, ...(previousAt !== undefined && { previousAt }), missed: 0, taskId });
    previousAt = at;
  }
  return ticks;
}

function checkWhole(
  schedule: StoredSchedule['schedule'],
  { from, until, parallel }: Pick<Span, 'from' | 'until' | 'parallel'>,
): void {
  if (schedule.task.unique !== undefined) {
    const advice = '"reeve schedules run" submits one task.';
    const message = `its tasks have the unique key ${JSON.stringify(schedule.task.unique.key)}: there cannot be many of them`;
    throw new ReeveError({ code: 'invalid_argument', advice }, message);
  }
  if (parallel !== undefined && !(Number.isInteger(parallel) && parallel >= 1 && parallel <= PARALLEL_MAX)) {
    throw new ReeveError(
      { code: 'invalid_argument' },
      `parallel is ${parallel}, but must be a whole number between 1 and ${PARALLEL_MAX}`,
    );
  }
  if (from >= until)
    throw new ReeveError({ code: 'invalid_argument' }, 'the end of this time is not after its beginning');
}
