import type { TaskRequirements, WaitingReason } from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { Charge } from './token-buckets.ts';

/** The room that one limit has for one task now. The limit blocks the task if `room` is less than `cost`. */
export interface Allowance {
  /** The waiting reason of the tasks that it blocks, which is also their label in `reeve_tasks_blocked`. */
  readonly code: WaitingReason['code'];
  /** The queue, handler or key. Tasks with the same code and name share the room. */
  readonly name: string;
  readonly room: number;
  readonly cost: number;
  /** When to check a blocked task again. Without it, the task waits until the gate reports the name to `BlockedTasks`. */
  readonly waitMs?: number | undefined;
  /** Whether later tasks can use up the room, so that a blocked task may need a reservation. */
  readonly isContended: boolean;
  /** The earlier tasks with reservations, if the task leaves room to any of them. */
  readonly reservedFor?: readonly PendingTask[];
}

/**
 * One kind of limit, which keeps ready tasks from starting although slots are free. Placement, statistics and autoscaling
 * all read the same allowances. A gate holds no blocked tasks: it notifies `BlockedTasks` when a limit may have gained room.
 */
export interface Gate {
  /** Whether it limits, counts or follows such tasks even if they have no keys. No slot grant covers them then. */
  appliesTo(requirements: TaskRequirements): boolean;
  /** Returns the limits on a whole ready queue, given its first task. */
  ofQueue?(head: PendingTask): readonly Allowance[];
  /** Returns the limit on one of a task's keys. Later tasks pass a task that it blocks. */
  ofKey?(task: PendingTask, key: string): Allowance | undefined;
  /** Returns the only task that may start with a key, if the gate has an order of its own. */
  findNext?(key: string): PendingTask | undefined;
  /** Starts a plan at `now`. */
  wake?(now: number): void;
  /** Uses up room for a task that has been given a worker. Returns the charges that its write must settle. */
  take?(task: PendingTask): readonly Charge[];
}

/** A key that blocks a task. */
export interface KeyBlock {
  readonly gate: Gate;
  readonly allowance: Allowance;
}

/** Room that is kept for a task is checked at this interval, because no event reports that it has been paused or has lost its workers. */
export const RECHECK_MS = 1_000;

/** Shared, so that a task without limits allocates nothing. */
export const NONE: readonly never[] = [];

/** @param promised the room that other tasks are about to use */
export function isBlocking({ room, cost }: Allowance, promised = 0): boolean {
  return room - promised < cost;
}

/** Builds the allowance of a limit that lets no task pass. */
export function toClosed(code: Allowance['code'], name: string, waitMs?: number): Allowance {
  return { code, name, room: 0, cost: 1, waitMs, isContended: false };
}
