import { messageOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import { parseWorkflowName } from '@reeve/tasks';
import { type AttemptResult, abortError, failed, recordable, timeoutError } from '../attempt/attempt-result.ts';
import type { AttemptSpec } from '../attempt/attempt-spec.ts';
import type { AbortReason } from '../attempt/messages.ts';
import { clampFraction, toProgressNote } from '../handler/progress-reporter.ts';
import type { PoolEvents, WorkerPool } from '../pool/worker-pool.ts';
import type { WorkflowAttempt } from './workflow-attempt.ts';

interface Running {
  readonly startedAt: number;
  /** Fires when it is to stop at once. */
  readonly stopping: AbortController;
  /** None until its code is loaded. */
  attempt: WorkflowAttempt | undefined;
  isCancelled: boolean;
  timer: NodeJS.Timeout | undefined;
}

/** Where a worker runs attempts, and what workflows need of it. */
export interface PoolWithWorkflowsParts {
  readonly events: PoolEvents;
  readonly resultBytesMax: number;
  /** Where all else runs. */
  readonly makePool: (events: PoolEvents) => WorkerPool;
}

/**
 * A pool whose worker runs workflows as well: in its own process, as they only wait for other tasks. They take no slot, or
 * they would keep their steps from running.
 */
export class PoolWithWorkflows implements WorkerPool {
  readonly #parts: PoolWithWorkflowsParts;
  readonly #pool: WorkerPool;
  readonly #running = new Map<AttemptSpec, Running>();
  /** A handler that somebody has given such a name comes first. */
  #handlers: ReadonlySet<string> = new Set();
  #onIdle: (() => void)[] = [];

  constructor(parts: PoolWithWorkflowsParts) {
    this.#parts = parts;
    const { events } = parts;
    const onHandlers = (handlers: readonly string[]) => {
      this.#handlers = new Set(handlers);
      events.onHandlers(handlers);
    };
    this.#pool = parts.makePool({ ...events, onHandlers });
  }

  async start(): Promise<readonly string[]> {
    const handlers = await this.#pool.start();
    this.#handlers = new Set(handlers);
    return handlers;
  }

  get busy(): number {
    return this.#pool.busy + this.#running.size;
  }

  get running(): number {
    return this.#pool.running + this.#running.size;
  }

  get extraSlots(): number {
    return this.#pool.extraSlots + this.#running.size;
  }

  get isSound(): boolean {
    return this.#pool.isSound;
  }

  get waiting(): number {
    return this.#pool.waiting;
  }

  resize(slots: number): void {
    this.#pool.resize(slots);
  }

  add(execution: AttemptSpec): void {
    const { work } = execution;
    const isWorkflow = work.kind === 'handler' && parseWorkflowName(work.handler) !== undefined;
    if (isWorkflow && !this.#handlers.has(work.handler)) this.#start(execution);
    else this.#pool.add(execution);
  }

  abort(execution: AttemptSpec, reason: AbortReason): void {
    const running = this.#running.get(execution);
    if (running === undefined) return this.#pool.abort(execution, reason);
    if (reason !== 'cancelled') return this.#stop(execution, reason);
    running.isCancelled = true;
    running.attempt?.cancel();
  }

  takeWaiting(queuedMs: number): readonly AttemptSpec[] {
    return this.#pool.takeWaiting(queuedMs);
  }

  /**
   * A workflow can go elsewhere at any time: nothing of it is here. Of one that is to end it is written down that it was begun:
   * it goes on as a further attempt, which knows that.
   */
  takeUnstarted(): readonly AttemptSpec[] {
    for (const [execution, { isCancelled, attempt }] of this.#running)
      if (isCancelled || attempt?.isHalted === true) this.#stop(execution, 'draining');
    const workflows = [...this.#running.keys()];
    for (const execution of workflows) this.#forget(execution);
    return [...this.#pool.takeUnstarted(), ...workflows];
  }

  async abortAll(reason: AbortReason): Promise<void> {
    for (const execution of [...this.#running.keys()]) this.#stop(execution, reason);
    await this.#pool.abortAll(reason);
  }

  async idle(): Promise<void> {
    await this.#pool.idle();
    if (this.#running.size > 0) await new Promise<void>((resolve) => this.#onIdle.push(resolve));
  }

  renewLease(leaseMs: number): void {
    this.#pool.renewLease(leaseMs);
  }

  async stop(): Promise<void> {
    for (const execution of [...this.#running.keys()]) this.#stop(execution, 'draining');
    await this.#pool.stop();
  }

  #start(execution: AttemptSpec): void {
    const running: Running = {
      startedAt: Date.now(),
      stopping: new AbortController(),
      attempt: undefined,
      isCancelled: false,
      timer: undefined,
    };
    this.#running.set(execution, running);
    this.#parts.events.onSlots();
    this.#outcome(execution, running).then(
      (outcome) => this.#end(execution, endOf(outcome, running.startedAt)),
      // One that was stopped is not known here any more: whoever stopped it has said what comes of it.
      (error: unknown) => {
        const outcome = failed('handler_failed', `it cannot go on: ${messageOf(error)}`, 'policy');
        this.#end(execution, endOf(outcome, running.startedAt));
      },
    );
  }

  async #outcome(execution: AttemptSpec, running: Running): Promise<AttemptResult> {
    const { taskId, redriven, work, timeoutMs, checkpoint } = execution;
    const { requests } = this.#parts.events;
    const { signal } = running.stopping;
    // Most workers never run one.
    const [{ checkRun }, { WorkflowAttempt }] = await Promise.all([
      import('@reeve/workflows'),
      import('./workflow-attempt.ts'),
    ]);
    signal.throwIfAborted();
    try {
      running.attempt = new WorkflowAttempt({
        owner: { taskId, redriven },
        run: checkRun(work.kind === 'handler' ? work.payload : undefined),
        ask: (request) => requests.child(execution, request),
        log: (line) => requests.output(execution, [{ at: Date.now(), stream: 'log', text: `${line}\n` }]),
        progress: ({ fraction, note }) =>
          requests.progress(execution, { fraction: clampFraction(fraction), note: toProgressNote(note) }),
        saved: checkpoint?.state,
        save: (state) => requests.save(execution, state),
        signal,
      });
    } catch (error) {
      return failed('payload_invalid', `it is no workflow: ${messageOf(error)}`, 'never');
    }
    const { attempt } = running;
    if (timeoutMs > 0) running.timer = setTimeout(() => attempt.cancel(timeoutError(timeoutMs)), timeoutMs);
    if (running.isCancelled) attempt.cancel();
    const outcome = await attempt.run();
    if (outcome.kind === 'failed') return outcome;
    const recorded = recordable(outcome.result, { bytesMax: this.#parts.resultBytesMax, what: 'result' });
    return recorded.kind === 'failed' ? recorded : outcome;
  }

  #stop(execution: AttemptSpec, reason: AbortReason): void {
    const running = this.#running.get(execution);
    if (running === undefined) return;
    this.#end(execution, {
      kind: 'failed',
      error: abortError(reason),
      retry: 'reassign',
      startedAt: running.startedAt,
    });
  }

  #end(execution: AttemptSpec, end: AttemptResult): void {
    if (this.#forget(execution) === 'running') this.#parts.events.onEnd(execution, end);
  }

  #forget(execution: AttemptSpec): 'running' | 'unknown' {
    const running = this.#running.get(execution);
    if (running === undefined) return 'unknown';
    this.#running.delete(execution);
    running.stopping.abort();
    clearTimeout(running.timer);
    this.#parts.events.onSlots();
    if (this.#running.size === 0) for (const resolve of this.#onIdle.splice(0)) resolve();
    return 'running';
  }
}

function endOf(outcome: AttemptResult, startedAt: number): AttemptResult {
  return { ...outcome, startedAt };
}
