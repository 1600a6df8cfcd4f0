/** Attempts at tasks, by task: each with the fence that the worker was told. */
export type Attempts = ReadonlyMap<string, number>;

/** What is known at the beginning of a turn. */
export interface TurnView {
  /** What the worker runs, as it says. */
  readonly said: Attempts;
  /** What it had by the last answer that it has taken. */
  readonly taken: Attempts;
  /** What it was given, and has not ended. */
  readonly given: Attempts;
  /** The tasks that it can be given, in their order. */
  readonly waiting: readonly string[];
  /** How many more it wants. */
  readonly free: number;
}

/** What follows from that: tasks by their ids. */
export interface Difference {
  /** It runs them, and they are its own no more. */
  readonly foreign: readonly string[];
  /** It has taken them, and says nothing of them any more. */
  readonly dropped: readonly string[];
  /** The answer that told of them was lost: it is to be told again, whether it has room or not. */
  readonly untold: readonly string[];
  /** It is to be told of them for the first time. */
  readonly next: readonly string[];
}

/** Compares what a worker says with what it was given. */
export function differenceOf({ said, taken, given, waiting, free }: TurnView): Difference {
  const silent = [...given].filter(([taskId, fence]) => said.get(taskId) !== fence);
  const isTaken = ([taskId, fence]: readonly [string, number]) => taken.get(taskId) === fence;
  const untold = idsOf(silent.filter((attempt) => !isTaken(attempt)));
  // One that still runs an earlier attempt at a task is not given the next.
  const possible = waiting.filter((taskId) => !said.has(taskId));
  return {
    foreign: idsOf([...said].filter(([taskId, fence]) => given.get(taskId) !== fence)),
    dropped: idsOf(silent.filter(isTaken)),
    untold,
    next: possible.slice(0, Math.max(0, free - untold.length)),
  };
}

function idsOf(attempts: readonly (readonly [string, number])[]): readonly string[] {
  return attempts.map(([taskId]) => taskId);
}
