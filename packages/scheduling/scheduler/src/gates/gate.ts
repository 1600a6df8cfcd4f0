import type { TaskRequirements, WaitingReason } from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';

/** How many more tasks one limit lets start now. */
export interface Allowance {
  /** The waiting reason of the tasks that it blocks, which is also their label in `reeve_tasks_blocked`. */
  readonly code: WaitingReason['code'];
  /** Identifies the limit among those with this code. Tasks with the same code and name share its room. */
  readonly name: string;
  /** The remaining capacity. Each task uses 1, unless `cost` says otherwise. */
  readonly room: number;
  readonly cost?: number;
}

/**
 * A limit that keeps ready tasks from starting although slots are free. More workers would not help such tasks, so they are
 * not demand for a fleet.
 */
export interface Gate {
  /** Returns the limits on all tasks with these requirements. */
  ofQueue(requirements: TaskRequirements): readonly Allowance[];
  /** Returns the limits on one task with keys. */
  ofTask?(task: PendingTask): readonly Allowance[];
  /** Reports the parked tasks that wait for this gate. Those that no gate reports count as `key_limited`. */
  forEachParked?(visit: (task: PendingTask, code: Allowance['code']) => void): void;
}

/** The number of tasks with keys that are inspected per ready queue. */
const SAMPLE_MAX = 2_000;

/** Returns the reason why none of the tasks with these requirements can start, if a gate is closed for them. */
export function findClosedGate(gates: readonly Gate[], requirements: TaskRequirements): Allowance['code'] | undefined {
  return gates.flatMap((gate) => gate.ofQueue(requirements)).find(({ room }) => room < 1)?.code;
}

/** Counts the ready tasks that would start now if there were enough slots. */
export function countStartable(gates: readonly Gate[], readyQueues: Iterable<ReadyQueue>): number {
  const rooms = new Rooms();
  let total = 0;
  for (const readyQueue of readyQueues) {
    const shared = gates.flatMap((gate) => gate.ofQueue(readyQueue.requirements));
    const most = Math.min(readyQueue.ready, ...shared.map((allowance) => Math.floor(rooms.left(allowance))));
    if (most <= 0) continue;
    const mayHaveKeys = readyQueue.requirements.prefetch !== 'allowed';
    const count = mayHaveKeys ? Math.min(most, countPassingKeys(gates, readyQueue, rooms)) : most;
    for (const allowance of shared) rooms.take(allowance, count);
    total += count;
  }
  return total;
}

/** Tasks are parked under their keys only once a slot is free, so a ready queue may hold tasks that cannot start. */
function countPassingKeys(gates: readonly Gate[], readyQueue: ReadyQueue, rooms: Rooms): number {
  const counts = { seen: 0, unlimited: 0, limited: 0 };
  for (const task of readyQueue.tasks()) {
    if (counts.seen === SAMPLE_MAX) {
      // At least 1, so that a fleet without workers wakes up and the remaining tasks are examined.
      return Math.max(1, counts.limited + Math.floor((counts.unlimited * readyQueue.ready) / counts.seen));
    }
    counts.seen += 1;
    const allowances = task.keys.length === 0 ? [] : gates.flatMap((gate) => gate.ofTask?.(task) ?? []);
    if (allowances.length === 0) counts.unlimited += 1;
    else if (allowances.every((allowance) => rooms.left(allowance) >= (allowance.cost ?? 1))) {
      for (const allowance of allowances) rooms.take(allowance, allowance.cost ?? 1);
      counts.limited += 1;
    }
  }
  return counts.unlimited + counts.limited;
}

/** Tracks how much of each allowance has been counted. */
class Rooms {
  readonly #taken = new Map<string, number>();

  left({ code, name, room }: Allowance): number {
    return room - (this.#taken.get(`${code} ${name}`) ?? 0);
  }

  take({ code, name }: Allowance, amount: number): void {
    this.#taken.set(`${code} ${name}`, (this.#taken.get(`${code} ${name}`) ?? 0) + amount);
  }
}
