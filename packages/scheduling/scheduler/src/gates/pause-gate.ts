import type { TaskRequirements } from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { BlockedTasks } from './blocked-tasks.ts';
import type { QueueLimits } from './concurrency-gate.ts';
import { type Allowance, type Gate, NONE, toClosed } from './gate.ts';

/** Blocks paused queues and handlers. */
export class PauseGate implements Gate {
  readonly #blocked: BlockedTasks;
  #queues: ReadonlySet<string> = new Set();
  #handlers: ReadonlySet<string> = new Set();

  constructor(blocked: BlockedTasks) {
    this.#blocked = blocked;
  }

  /** Pauses the queues whose limit is 0, and resumes all others. */
  pauseQueues(limits: QueueLimits): void {
    this.#queues = new Set([...limits.keys()].filter((queue) => limits.get(queue) === 0));
    this.#blocked.openAllQueues();
  }

  pauseHandlers(handlers: ReadonlySet<string>): void {
    this.#handlers = handlers;
    this.#blocked.openAllQueues();
  }

  isPaused({ queue, handler }: TaskRequirements): boolean {
    return this.#queues.has(queue) || (handler !== undefined && this.#handlers.has(handler));
  }

  appliesTo(requirements: TaskRequirements): boolean {
    return this.isPaused(requirements);
  }

  ofQueue(head: PendingTask): readonly Allowance[] {
    if (this.#queues.size + this.#handlers.size === 0) return NONE;
    const { queue, handler } = head.requirements as TaskRequirements;
    if (this.#queues.has(queue)) return [toClosed('queue_paused', queue)];
    return handler !== undefined && this.#handlers.has(handler) ? [toClosed('handler_paused', handler)] : NONE;
  }
}
