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

/** The atomic write for one schedule's ticks. */
export interface ScheduleWrite {
  readonly entry: QueuedSchedule;
  readonly record: TickRecord;
  readonly made: readonly TickTask[];
  /** The paused definition, if too many of its tasks have failed. */
  readonly paused?: Schedule;
}

export type TickTask = PlannedTick &
  NewTask & {
    /**
     * The operations that create the task: its deduplication key if any, its znode, and a notification marker if any.
     */
    readonly parts: readonly TransactionPart[];
  };

/** The operations before the tasks: the definition and the tick record. */
const PARTS_BEFORE_TASKS = 2;

/**
 * Builds the transaction that advances the cursor and creates the tasks, if the definition and cursor are unchanged.
 */
export function toParts(
  paths: SchedulePaths,
  { entry, record, made, paused }: ScheduleWrite,
): readonly TransactionPart[] {
  const { name } = entry.schedule;
  const path = paths.ticks(name);
  const data = encodeTicks(record);
  const definition = { path: paths.schedule(name), version: entry.version };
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

/** Returns the tick whose task an earlier attempt already created, so that only the cursor has to advance. */
export function findAlreadyCreated({ made }: ScheduleWrite, { code, part }: Refusal): TickTask | undefined {
  let end = PARTS_BEFORE_TASKS;
  return made.find(({ parts, spec }) => {
    end += parts.length;
    // A notification marker may follow the task's znode.
    return code === 'node_exists' && part === end - (spec.notify === undefined ? 1 : 2);
  });
}
