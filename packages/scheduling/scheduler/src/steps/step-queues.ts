import type { TaskRequirements } from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import { ReadyQueue } from '../backlog/ready-queue.ts';
import type { FairShares } from '../fairness/fair-shares.ts';
import type { Tenant } from '../fairness/pool.ts';
import type { Gates } from '../gates/gates.ts';
import type { PendingStep } from './pending-step.ts';

export interface StepQueuesOptions {
  /** The ready queues that the next plan visits. */
  readonly awake: Set<ReadyQueue>;
  readonly gates: Gates;
  readonly shares: FairShares;
}

/** The steps that compete for room, in one ready queue for each queue of tasks. They do not count as backlog. */
export class StepQueues {
  readonly #options: StepQueuesOptions;
  readonly #byQueue = new Map<string, ReadyQueue>();
  readonly #totals = { ready: 0, delayed: 0, parked: 0, served: 0 };
  #arrivals = 0;

  constructor(options: StepQueuesOptions) {
    this.#options = options;
  }

  /** Lets a step compete, with the priority and tenant of its task, whose spec must be known. */
  enter(step: PendingStep, task: PendingTask): void {
    if (step.stage !== 'away') return;
    const { queue, key } = task.tenant as Tenant;
    const readyQueue = this.#ensure(queue);
    if (step.requirements === undefined) {
      this.#arrivals += 1;
      step.arrivedAs = this.#arrivals;
      step.requirements = readyQueue.requirements;
      step.priority = task.priority;
      readyQueue.members += 1;
      this.#options.shares.enrol(step, { queue, ...(key !== undefined && { fairnessKey: key }) });
    }
    readyQueue.add(step);
  }

  leave(step: PendingStep): void {
    if (step.stage === 'away') return;
    if (step.stage === 'ready') this.#find(step)?.drop(step);
    this.#options.gates.blocked.remove(step);
    step.stage = 'away';
  }

  /** Drops a step for good. */
  forget(step: PendingStep): void {
    const { gates, shares } = this.#options;
    const readyQueue = this.#find(step);
    if (readyQueue === undefined) return;
    this.leave(step);
    gates.reservations.remove(step);
    shares.forget(step);
    readyQueue.members -= 1;
    if (readyQueue.members > 0) return;
    gates.blocked.removeQueue(readyQueue);
    this.#byQueue.delete(readyQueue.requirements.queue);
  }

  #find({ requirements }: PendingStep): ReadyQueue | undefined {
    return requirements && this.#byQueue.get(requirements.queue);
  }

  #ensure(queue: string): ReadyQueue {
    const known = this.#byQueue.get(queue);
    if (known !== undefined) return known;
    const requirements: TaskRequirements = { queue, handler: undefined, repeat: 'repeatable', prefetch: 'no_slot' };
    const readyQueue = new ReadyQueue(requirements, { totals: this.#totals, awake: this.#options.awake });
    this.#byQueue.set(queue, readyQueue);
    return readyQueue;
  }
}
