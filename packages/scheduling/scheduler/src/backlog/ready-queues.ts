import type { TaskRequirements } from '@reeve/tasks';
import { MultiMap } from './multi-map.ts';
import type { PendingTask } from './pending-task.ts';
import { type BacklogTotals, ReadyQueue } from './ready-queue.ts';

/** The ready queues, one for each set of requirements. */
export class ReadyQueues {
  readonly totals: BacklogTotals = { ready: 0, delayed: 0, parked: 0, served: 0 };
  /** The ready queues that the next plan visits. All others are empty, or wait for a limit or a worker. */
  readonly awake = new Set<ReadyQueue>();
  readonly #byKey = new Map<string, ReadyQueue>();
  readonly #byRequirements = new Map<TaskRequirements, ReadyQueue>();
  readonly #byQueue = new MultiMap<string, ReadyQueue>();

  /** Yields those with unfinished tasks. */
  *all(): Iterable<ReadyQueue> {
    for (const readyQueue of this.#byKey.values()) if (readyQueue.members > 0) yield readyQueue;
  }

  ofQueue(queue: string): Iterable<ReadyQueue> {
    return this.#byQueue.get(queue);
  }

  /** Returns undefined until the task's spec is read. */
  ofTask({ requirements }: PendingTask): ReadyQueue | undefined {
    return requirements === undefined ? undefined : this.#byRequirements.get(requirements);
  }

  ensure(requirements: TaskRequirements): ReadyQueue {
    const key = toKey(requirements);
    const known = this.#byKey.get(key);
    if (known !== undefined) return known;
    const readyQueue = new ReadyQueue(requirements, this);
    this.#byKey.set(key, readyQueue);
    this.#byRequirements.set(requirements, readyQueue);
    this.#byQueue.add(requirements.queue, readyQueue);
    return readyQueue;
  }

  delete(readyQueue: ReadyQueue): void {
    const { requirements } = readyQueue;
    this.#byKey.delete(toKey(requirements));
    this.#byRequirements.delete(requirements);
    this.#byQueue.delete(requirements.queue, readyQueue);
  }
}

function toKey(requirements: TaskRequirements): string {
  const { bundling } = requirements;
  return bundling === undefined ? toWorkerKey(requirements) : JSON.stringify([toWorkerKey(requirements), bundling]);
}

function toWorkerKey(requirements: TaskRequirements): string {
  const { queue, repeat, prefetch, handler, hasJournal, on, memoryMb, needs, isPinned } = requirements;
  const key = `${queue} ${repeat} ${prefetch}${hasJournal ? '+journal' : ''}@${requirements.event ?? ''} ${handler ?? ''}`;
  return (on ?? memoryMb ?? needs) === undefined ? key : `${JSON.stringify([on, memoryMb, needs, isPinned])} ${key}`;
}
