import { onAbort } from '@reeve/base/signals';
import { ClientError } from '@reeve/client';
import { type AttemptHolder, type Layout, listAssignmentPaths, type TaskId } from '@reeve/tasks';
import { ReeveError } from '../reeve-error.ts';
import { attemptEndedError } from '../results/task-result.ts';

/**
 * Makes the submits of one attempt conditional on its assignment. A submit that was under way during a forced cancellation
 * would otherwise create its task after the parent has finished.
 */
export class SubmitFence {
  /** The znodes that may hold the assignment. */
  #paths: readonly string[];
  readonly #signal: AbortSignal;

  /** @param signal is aborted when the attempt ends */
  constructor(layout: Layout, { taskId, ...holder }: AttemptHolder & { taskId: TaskId }, signal: AbortSignal) {
    this.#paths = listAssignmentPaths(layout, taskId, holder);
    this.#signal = signal;
  }

  /** @throws ReeveError `aborted` if the assignment is gone, but only once the attempt has ended, so that no handler catches it */
  async run<T>(submit: (fence: string) => Promise<T>): Promise<T> {
    for (let [fence] = this.#paths; fence !== undefined; [fence] = this.#paths) {
      try {
        return await submit(fence);
      } catch (error) {
        if (!isMissing(error, fence)) throw error;
        this.#paths = this.#paths.filter((path) => path !== fence);
      }
    }
    if (!this.#signal.aborted) await new Promise<void>((resolve) => onAbort(this.#signal, resolve));
    throw attemptEndedError();
  }
}

function isMissing(error: unknown, path: string): boolean {
  if (error instanceof ClientError) return error.code === 'no_node' && error.facts.path === path;
  return error instanceof ReeveError && isMissing(error.cause, path);
}
