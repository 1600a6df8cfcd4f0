import type { ChildSubmitter } from '@reeve/attempts/handler/child-submitter';
import type { TaskId } from '@reeve/tasks';
import type { DurablePass } from '../engine/durable-pass.ts';

/**
 * How long a parent is idle before it asks whether it blocks its child. Most children that can start have finished by
 * then.
 */
const QUIET_MS = 50;

/**
 * Suspends a parent early if it holds capacity that its child needs. In a queue with a concurrency limit of 1, each
 * child would otherwise wait until the parent's idle time has passed and it is suspended.
 */
export class ChildWaits {
  readonly #pass: DurablePass;
  readonly #submitter: ChildSubmitter;
  /** Oldest first. */
  readonly #awaited = new Set<TaskId>();
  #changes = 0;
  #state: 'idle' | 'watching' | 'asked' = 'idle';

  constructor(pass: DurablePass, submitter: ChildSubmitter) {
    this.#pass = pass;
    this.#submitter = submitter;
  }

  add(taskId: TaskId): void {
    this.#awaited.add(taskId);
    this.#changes += 1;
    // If the request fails, the parent only lingers as usual.
    if (this.#state === 'idle') this.#watch().catch(() => {});
  }

  remove(taskId: TaskId): void {
    this.#awaited.delete(taskId);
    this.#changes += 1;
  }

  /** Asks once per pass. */
  async #watch(): Promise<void> {
    const { pace, over, suspender } = this.#pass;
    this.#state = 'watching';
    for (let seen = -1; seen !== this.#changes && !over.aborted; await pace.pause(QUIET_MS, over.signal))
      seen = this.#changes;
    const [taskId] = this.#awaited;
    this.#state = taskId === undefined ? 'idle' : 'asked';
    if (taskId === undefined || over.aborted) return;
    const seen = this.#changes;
    const isBlocking = await this.#submitter.call({ do: 'is_blocking', taskId });
    if (isBlocking === true && seen === this.#changes && this.#pass.runningSteps.size === 0) suspender.hurry();
  }
}
