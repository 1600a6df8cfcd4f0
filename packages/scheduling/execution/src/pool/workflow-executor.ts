import {
  type AttemptResult,
  abortError,
  failed,
  serializeValue,
  timeoutError,
  toFailure,
  toSuspension,
} from '@reeve/attempts/attempt/attempt-result';
import type { AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import type { AbortReason } from '@reeve/attempts/attempt/messages';
import { describeThrown } from '@reeve/attempts/attempt/task-error';
import { clampFraction, toProgressNote } from '@reeve/attempts/handler/progress-reporter';
import { DurableClient } from '@reeve/attempts/journal/durable-client';
import { messageOf } from '@reeve/base';
import { Suspender } from '@reeve/durable/engine/suspender';
import { type FamilyRecord, findFanOutKind, isWorkflow, type WakeConditions } from '@reeve/tasks';
import { RetryingRequester, type SendRequest } from '@reeve/workflow-driver/retrying-requester';
import type { WorkflowAttempt, WorkflowAttemptOptions } from '@reeve/workflow-driver/workflow-attempt';
import { WorkflowTimer } from '@reeve/workflow-driver/workflow-timer';
import type { Executor, ExecutorHost } from './executor.ts';

interface RunningWorkflow {
  /** When the attempt started or, once the workflow has finished, its run. */
  startedAt: number;
  /** Aborted when this worker stops driving the workflow. */
  readonly controller: AbortController;
  /** Missing until the workflow code is loaded. */
  attempt?: Pick<WorkflowAttempt, 'run' | 'cancel'> & Partial<Pick<WorkflowAttempt, 'stop'>>;
  /** Why the workflow was told to stop. Kept here because the request can arrive before `attempt` exists. */
  cancelledFor?: AbortReason;
  suspender?: Suspender;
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
    const { taskId, run, work, timeoutMs, checkpoint } = spec;
    const { requests } = this.#host;
    const { signal } = running.controller;
    // Loaded lazily: most workers never run a workflow. One at a time, because Jest cannot link a module twice at once.
    const { checkRun, parseFanOutRun } = await import('@reeve/workflows');
    const { WorkflowAttempt } = await import('@reeve/workflow-driver/workflow-attempt');
    const { FanOutAttempt } = await import('@reeve/workflow-driver/fan-out-attempt');
    const onSuspend = (conditions: WakeConditions) => this.#finish(spec, toSuspension(conditions));
    const journal = new DurableClient({ ask: (request) => requests.journal(spec, request), onSuspend });
    signal.throwIfAborted();
    const ask: SendRequest = (request) => requests.child(spec, request);
    const log = (line: string) =>
      requests.output(spec, [{ at: Date.now(), stream: 'log', text: `${line}\n`, replay: 'same text' }]);
    const opener = new RetryingRequester({ send: ask, signal, onBlocked: (reason) => log(`waiting: ${reason}`) });
    const [record] = await Promise.all([opener.request<FamilyRecord>({ do: 'open_record' }), journal.syncClock()]);
    signal.throwIfAborted();
    const suspender = new Suspender({ journal, onSuspend });
    running.suspender = suspender;
    const saved = checkpoint?.state;
    const timer = new WorkflowTimer({
      journal,
      suspender,
      timeoutMs,
      run,
      saved,
      save: (state) => requests.save(spec, state),
    });
    try {
      const payload = work.kind === 'handler' ? work.payload : undefined;
      const options: Omit<WorkflowAttemptOptions, 'run'> = {
        owner: { taskId, run, schedule: spec.schedule },
        record,
        ask,
        log,
        progress: ({ fraction, note }) =>
          requests.progress(spec, { fraction: clampFraction(fraction), note: toProgressNote(note) }),
        signal,
        journal,
        suspender,
      };
      const { save } = timer;
      const kind = findFanOutKind(work);
      const resultBytesMax = this.#resultBytesMax;
      const checkResult = (result: unknown) => this.#checkResult(result)?.error;
      running.attempt =
        kind === undefined
          ? new WorkflowAttempt({ ...options, run: checkRun(payload), checkResult })
          : new FanOutAttempt({ ...options, saved, save, run: parseFanOutRun(kind, payload), resultBytesMax });
    } catch (error) {
      return failed('payload_invalid', `Invalid workflow: ${messageOf(error)}`, 'never');
    }
    const { attempt } = running;
    await timer.start(() => attempt.cancel(timeoutError(timeoutMs)), signal);
    signal.throwIfAborted();
    notifyAttempt(running);
    const result = await attempt.run();
    running.startedAt = Date.now() - timer.elapsedMs;
    return result.kind === 'failed' ? result : (this.#checkResult(result.result) ?? result);
  }

  #checkResult(result: unknown): Extract<AttemptResult, { kind: 'failed' }> | undefined {
    const encoded = serializeValue(result, { bytesMax: this.#resultBytesMax, what: 'result' });
    return encoded.kind === 'failed' ? encoded : undefined;
  }

  /** Does nothing if the workflow was already aborted or reclaimed. */
  #finish(spec: AttemptSpec, result: AttemptResult): void {
    const running = this.#remove(spec);
    if (running !== undefined) this.#host.finished(spec, { ...result, startedAt: running.startedAt });
  }

  #remove(spec: AttemptSpec): RunningWorkflow | undefined {
    const running = this.#running.get(spec);
    this.#running.delete(spec);
    running?.controller.abort();
    running?.suspender?.stay();
    return running;
  }
}
