import {
  type AttemptResult,
  abortError,
  failed,
  toFailure,
  toSuspension,
} from '@reeve/attempts/attempt/attempt-result';
import type { AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import type { AbortReason } from '@reeve/attempts/attempt/messages';
import { describeThrown } from '@reeve/attempts/attempt/task-error';
import { isWorkflow } from '@reeve/tasks';
import type { DrivenAttempt } from '@reeve/workflow-driver/drive-workflow';
import type { Executor, ExecutorHost } from './executor.ts';

interface RunningWorkflow {
  readonly startedAt: number;
  /** Aborted when this worker stops driving the workflow. */
  readonly controller: AbortController;
  /** Missing until the workflow code is loaded. */
  attempt?: DrivenAttempt;
  /** Why the workflow was told to stop. Kept here because the request can arrive before `attempt` exists. */
  cancelledFor?: AbortReason;
}

function notifyAttempt({ attempt, cancelledFor }: RunningWorkflow): void {
  if (cancelledFor === 'parent_failed' && attempt?.stop) attempt.stop();
  else if (cancelledFor !== undefined) attempt?.cancel();
}

/**
 * Drives workflows in the worker's own process. They use no slot, or they could starve their own steps. List this executor
 * last, so that a handler whose name looks like a workflow's takes precedence.
 */
export class WorkflowExecutor implements Executor {
  readonly isSlotless = true;
  readonly slotsUsed = 0;
  readonly #resultBytesMax: number;
  readonly #host: ExecutorHost;
  readonly #running = new Map<AttemptSpec, RunningWorkflow>();

  constructor({ resultBytesMax }: { readonly resultBytesMax: number }, host: ExecutorHost) {
    this.#resultBytesMax = resultBytesMax;
    this.#host = host;
  }

  accepts(spec: AttemptSpec): boolean {
    return isWorkflow(spec);
  }

  tryStart(spec: AttemptSpec): boolean {
    const running: RunningWorkflow = { startedAt: Date.now(), controller: new AbortController() };
    this.#running.set(spec, running);
    void this.#run(spec, running)
      .catch((error: unknown) =>
        failed('handler_failed', `The workflow cannot continue: ${describeThrown(error)}`, 'policy'),
      )
      .then((result) => this.#finish(spec, result));
    return true;
  }

  /** A cancelled workflow keeps running, to cancel its steps and run its clean-up steps. */
  abort(spec: AttemptSpec, reason: AbortReason): void {
    if (reason !== 'cancelled' && reason !== 'parent_failed')
      return this.#finish(spec, toFailure(abortError(reason), 'reassign'));
    const running = this.#running.get(spec);
    if (running === undefined) return;
    running.cancelledFor = reason;
    notifyAttempt(running);
  }

  /**
   * A workflow keeps no state here, so it can move at any time. It is recorded as a stopped attempt and not handed back: if it
   * is cancelled before the next worker has it, only that record tells the primary that there are steps to clean up.
   */
  reclaim(): readonly AttemptSpec[] {
    for (const spec of this.#running.keys()) this.abort(spec, 'draining');
    return [];
  }

  async #run(spec: AttemptSpec, running: RunningWorkflow): Promise<AttemptResult> {
    // Loaded lazily: most workers never run a workflow.
    const { driveWorkflow } = await import('@reeve/workflow-driver/drive-workflow');
    return driveWorkflow(spec, {
      requests: this.#host.requests,
      resultBytesMax: this.#resultBytesMax,
      signal: running.controller.signal,
      onSuspend: (conditions) => this.#finish(spec, toSuspension(conditions)),
      onStart: (attempt) => {
        running.attempt = attempt;
        notifyAttempt(running);
      },
    });
  }

  /** Does nothing if the workflow was already aborted or reclaimed. */
  #finish(spec: AttemptSpec, result: AttemptResult): void {
    const running = this.#running.get(spec);
    if (running === undefined) return;
    this.#running.delete(spec);
    running.controller.abort();
    this.#host.finished(spec, { startedAt: running.startedAt, ...result });
  }
}
