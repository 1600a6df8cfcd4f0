import type { Bundling, TaskRequirements } from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import { type Allowance, type Gate, NONE, toClosed } from './gate.ts';

/** Overdue tasks still wait this long for others, because a backlog is read in slices, which would each end in a small bundle. */
const LINGER_MS = 100;
/** The tasks of a half were handed back together, so one that is missing after this time is not coming. */
const HALF_WAIT_MS = 1_000;

/** Returns the number of tasks that fill a bundle. */
export function countFull({ size, half }: Bundling): number {
  return Math.min(size, half?.size ?? size);
}

/** A task with a deadline waits for others for at most half of its time, which leaves the rest for getting a slot and running. */
function findLatestStart(readyQueue: ReadyQueue): number {
  let latest = Infinity;
  for (const { readySince, expiresAt } of readyQueue.tasks())
    latest = Math.min(latest, Math.floor((readySince + expiresAt) / 2));
  return latest;
}

/**
 * Blocks the ready queue of a batch handler until it fills a bundle, or a task has waited long enough. The wait counts
 * from the stored times of the tasks, so it continues in the next term.
 */
export class BundleGate implements Gate {
  readonly #findReadyQueue: (task: PendingTask) => ReadyQueue | undefined;
  /** When each ready queue was first found short of its next bundle. */
  readonly #shortSince = new WeakMap<TaskRequirements, number>();
  #now: number;

  constructor(findReadyQueue: (task: PendingTask) => ReadyQueue | undefined, now: number) {
    this.#findReadyQueue = findReadyQueue;
    this.#now = now;
  }

  wake(now: number): void {
    this.#now = now;
  }

  appliesTo({ bundling }: TaskRequirements): boolean {
    return bundling !== undefined;
  }

  ofQueue(head: PendingTask): readonly Allowance[] {
    const requirements = head.requirements as TaskRequirements;
    const { bundling } = requirements;
    const readyQueue = bundling && this.#findReadyQueue(head);
    if (bundling === undefined || readyQueue === undefined || readyQueue.ready >= countFull(bundling)) return NONE;
    const waitMs = Math.min(bundling.policy.waitMs, bundling.half === undefined ? Infinity : HALF_WAIT_MS);
    const shortSince = this.#shortSince.getOrInsert(requirements, this.#now);
    const dueAt = Math.max(readyQueue.readySince + waitMs, shortSince + Math.min(waitMs, LINGER_MS));
    // The clock of a producer may be ahead.
    const leftMs = Math.min(dueAt, shortSince + waitMs, findLatestStart(readyQueue)) - this.#now;
    return leftMs > 0 ? [toClosed('batch_filling', requirements.handler as string, leftMs)] : NONE;
  }

  take({ requirements }: PendingTask): readonly never[] {
    if (requirements?.bundling !== undefined) this.#shortSince.delete(requirements);
    return NONE;
  }
}
