import type { TransactionPart } from '@reeve/client';
import {
  encodeSchedule,
  encodeTicks,
  type PlannedTick,
  type QueuedSchedule,
  type Schedule,
  type SchedulePaths,
  type TickRecord,
} from '@reeve/schedules';
import type { NewTask, Refusal } from '@reeve/tasks';

/** A turn of a schedule that is to be written: all of it happens, or nothing. */
export interface ScheduleWrite {
  readonly entry: QueuedSchedule;
  readonly record: TickRecord;
  readonly made: readonly MadeTask[];
  /** The definition with a pause, where too many of its tasks have failed. */
  readonly paused?: Schedule;
}

/** A tick that has become a task. */
export type MadeTask = PlannedTick &
  NewTask & {
    /** What makes the task: its unique key where it has one, then its znode, and a mark where somebody is to be told of it. */
    readonly parts: readonly TransactionPart[];
  };

/** The parts of a write before its tasks: the definition, and how far it has come. */
const PARTS_BEFORE_TASKS = 2;

/** The new cursor and the tasks, if the definition and the old cursor are still the same. */
export function partsOf(
  places: SchedulePaths,
  { entry, record, made, paused }: ScheduleWrite,
): readonly TransactionPart[] {
  const { name } = entry.schedule;
  const path = places.ticks(name);
  const data = encodeTicks(record);
  const definition = { path: places.schedule(name), version: entry.version };
  return [
    paused === undefined
      ? { op: 'check', ...definition }
      : { op: 'setData', ...definition, data: encodeSchedule(paused) },
    entry.ticks === undefined
      ? { op: 'create', path, data }
      : { op: 'setData', path, data, version: entry.ticks.version },
    ...made.flatMap(({ parts }) => parts),
  ];
}

/** The tick whose task an earlier try has made: only the cursor is to move. */
export function madeBefore({ made }: ScheduleWrite, { code, part }: Refusal): MadeTask | undefined {
  let end = PARTS_BEFORE_TASKS;
  return made.find(({ parts, spec }) => {
    end += parts.length;
    // Behind it, there may be the mark that somebody is to be told of its end.
    return code === 'node_exists' && part === end - (spec.notify === undefined ? 1 : 2);
  });
}
