/** Fencing tokens by task id. */
export type FencesByTask = ReadonlyMap<string, number>;

/** The state at the start of a poll. */
export interface PollState {
  /** The attempts that the worker reports as running. */
  readonly reported: FencesByTask;
  /** The attempts in the worker's latest lease. */
  readonly taken: FencesByTask;
  /** The unfinished attempts that were sent to the worker. */
  readonly given: FencesByTask;
  /** The tasks that can be delivered, in order. */
  readonly waiting: readonly string[];
  /** The worker's free slots. */
  readonly free: number;
  /** The tasks of a bundle share a slot. */
  readonly findBundle?: (taskId: string) => string | undefined;
}

/** Task ids by what has to happen to them. */
export interface PollDiff {
  /** Running, but no longer assigned to the worker. */
  readonly foreign: readonly string[];
  /** Accepted by the worker, and no longer reported. */
  readonly dropped: readonly string[];
  /** The response that delivered them was lost. They are sent again, regardless of free slots. */
  readonly redeliver: readonly string[];
  /** To be delivered for the first time. */
  readonly next: readonly string[];
}

/** Compares the worker's report with the attempts that were sent to it. */
export function diffPoll({ reported, taken, given, waiting, free, findBundle }: PollState): PollDiff {
  const unreported = [...given].filter(([taskId, fence]) => reported.get(taskId) !== fence);
  const isTaken = ([taskId, fence]: readonly [string, number]) => taken.get(taskId) === fence;
  const redeliver = taskIds(unreported.filter((attempt) => !isTaken(attempt)));
  // A worker that still runs an earlier attempt of a task does not get the next one.
  const possible = waiting.filter((taskId) => !reported.has(taskId));
  const toSlot = (taskId: string) => findBundle?.(taskId) ?? taskId;
  const slots = new Set(redeliver.map(toSlot));
  for (const taskId of possible) if (slots.size < free) slots.add(toSlot(taskId));
  return {
    foreign: taskIds([...reported].filter(([taskId, fence]) => given.get(taskId) !== fence)),
    dropped: taskIds(unreported.filter(isTaken)),
    redeliver,
    next: possible.filter((taskId) => slots.has(toSlot(taskId))),
  };
}

function taskIds(attempts: readonly (readonly [string, number])[]): readonly string[] {
  return attempts.map(([taskId]) => taskId);
}
