import type { ReadyQueue } from '../backlog/ready-queue.ts';
import { countFull } from '../gates/bundle-gate.ts';
import type { Allowance } from '../gates/gate.ts';
import type { Gates } from '../gates/gates.ts';

/** The number of tasks with keys that are inspected per ready queue. */
const SAMPLE_MAX = 2_000;

/** Counts the ready tasks that would start now if there were enough slots. A bundle counts once. */
export function countStartable(gates: Gates, readyQueues: Iterable<ReadyQueue>): number {
  const rooms = new Rooms();
  let total = 0;
  for (const readyQueue of readyQueues) {
    const head = readyQueue.peek();
    if (head === undefined) continue;
    const shared = gates.ofQueue(head);
    const { bundling } = readyQueue.requirements;
    const starts = Math.ceil(readyQueue.ready / (bundling === undefined ? 1 : countFull(bundling)));
    const most = Math.min(starts, ...shared.map((allowance) => Math.floor(rooms.left(allowance))));
    if (most <= 0) continue;
    const mayHaveKeys = readyQueue.requirements.prefetch !== 'allowed';
    const count = mayHaveKeys ? Math.min(most, countPassingKeys(gates, readyQueue, rooms)) : most;
    for (const allowance of shared) rooms.take(allowance, count);
    total += count;
  }
  return total;
}

/** Tasks are parked under their keys only once a slot is free, so a ready queue may hold tasks that cannot start. */
function countPassingKeys(gates: Gates, readyQueue: ReadyQueue, rooms: Rooms): number {
  const counts = { seen: 0, unlimited: 0, limited: 0 };
  for (const task of readyQueue.tasks()) {
    if (counts.seen === SAMPLE_MAX) {
      // At least 1, so that a fleet without workers wakes up and the remaining tasks are examined.
      return Math.max(1, counts.limited + Math.floor((counts.unlimited * readyQueue.ready) / counts.seen));
    }
    counts.seen += 1;
    const allowances = gates.ofKeys(task);
    if (allowances.length === 0) counts.unlimited += 1;
    else if (allowances.every((allowance) => rooms.left(allowance) >= allowance.cost)) {
      for (const allowance of allowances) rooms.take(allowance, allowance.cost);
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
