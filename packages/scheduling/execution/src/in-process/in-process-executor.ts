import { AsyncLocalStorage } from 'node:async_hooks';
import type { Logger } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import type { Handler } from '@reeve/sdk/handlers';
import type { TaskId } from '@reeve/tasks';
import { type AttemptResult, abortError, recordable, timeoutError } from '../attempt/attempt-result.ts';
import { type AttemptSpec, toRunMessage } from '../attempt/attempt-spec.ts';
import type { AbortReason } from '../attempt/messages.ts';
import { monotonicMs } from '../attempt/monotonic-clock.ts';
import { followAttempts } from '../handler/current-attempt.ts';
import { runHandler } from '../handler/run-handler.ts';
import { collectRunOptions } from '../handler/run-options.ts';
import { RunningAttempt } from '../handler/running-attempt.ts';
import { handlersOfOrders, StallWatch } from '../handler/stall-watch.ts';
import { HandlerLimits } from '../pool/handler-limits.ts';
import { serveRequest } from '../pool/serve-request.ts';
import { StartGate } from '../pool/start-gate.ts';
import type { PoolEvents, WorkerPool } from '../pool/worker-pool.ts';

/** What a pool within a program is made of. */
export interface ProgramPoolOptions extends PoolEvents {
  readonly handlers: ReadonlyMap<string, Handler>;
  readonly slots: number;
  readonly graceMs: number;
  readonly resultBytesMax: number;
  readonly logger: Logger;
  /** What an attempt came to, in view of what happens to the program. */
  readonly judge: (outcome: AttemptResult) => AttemptResult;
}

interface Running {
  readonly attempt: RunningAttempt;
  /** Ends it when its time is up, or when it has not stopped in time. */
  timer: NodeJS.Timeout | undefined;
}

// One for all workers of the program, as there is one answer to whose attempt some code belongs to.
const owner = new AsyncLocalStorage<RunningAttempt>();
const listeners = new WeakMap<RunningAttempt, (state: 'waits' | 'goes_on') => void>();
followAttempts(owner, (state, attempt) => listeners.get(attempt)?.(state));

/**
 * Runs attempts in the program's own process, many at the same time. No code can be ended here: an attempt that does not
 * heed its signal ends all the same after the grace, and what it still does has only its fence to stop it.
 */
export class ProgramPool implements WorkerPool {
  readonly #options: ProgramPoolOptions;
  readonly #waiting = new Map<TaskId, AttemptSpec>();
  readonly #attempts = new Map<AttemptSpec, Running>();
  readonly #limits = new HandlerLimits();
  readonly #notices: StartGate;
  readonly #stalls = new StallWatch((ms) => this.#onStall(ms));
  readonly isSound = true;
  #slotsMax: number;
  #leaseMs = Number.NEGATIVE_INFINITY;
  #dispatching = false;
  #onIdle: (() => void)[] = [];

  constructor(options: ProgramPoolOptions) {
    this.#options = options;
    this.#slotsMax = options.slots;
    this.#limits.learn(collectRunOptions(options.handlers));
    this.#notices = new StartGate({
      announce: options.announceStart,
      onAnnounced: () => this.#dispatchSoon(),
    });
  }

  async start(): Promise<readonly string[]> {
    return [...this.#options.handlers.keys()];
  }

  get busy(): number {
    return this.#attempts.size;
  }

  get running(): number {
    return this.#attempts.size + this.#notices.awaited;
  }

  get extraSlots(): number {
    return this.#limits.waiting;
  }

  get waiting(): number {
    return this.#waiting.size;
  }

  resize(slots: number): void {
    this.#slotsMax = slots;
    this.#dispatchSoon();
  }

  add(execution: AttemptSpec): void {
    this.#waiting.set(execution.taskId, execution);
    this.#dispatchSoon();
  }

  abort(execution: AttemptSpec, reason: AbortReason): void {
    const running = this.#attempts.get(execution);
    if (running !== undefined) return this.#askToStop(running, ({ attempt }) => attempt.stop(reason));
    if (this.#waiting.get(execution.taskId) !== execution) return;
    this.#waiting.delete(execution.taskId);
    this.#options.onEnd(execution, { kind: 'failed', error: abortError(reason), retry: 'policy' });
    this.#dispatchSoon();
  }

  takeWaiting(queuedMs: number): readonly AttemptSpec[] {
    const taken = [...this.#waiting.values()].filter((execution) => execution.queuedMs <= queuedMs);
    for (const { taskId } of taken) this.#waiting.delete(taskId);
    return taken;
  }

  takeUnstarted(): readonly AttemptSpec[] {
    return this.takeWaiting(Number.POSITIVE_INFINITY);
  }

  async abortAll(reason: AbortReason): Promise<void> {
    this.takeUnstarted();
    for (const running of this.#attempts.values()) this.#askToStop(running, ({ attempt }) => attempt.stop(reason));
    await this.idle();
  }

  async idle(): Promise<void> {
    if (this.#isIdle()) return;
    await new Promise<void>((resolve) => this.#onIdle.push(resolve));
  }

  renewLease(leaseMs: number): void {
    this.#leaseMs = leaseMs;
  }

  async stop(): Promise<void> {
    await this.abortAll('draining');
  }

  #isIdle(): boolean {
    return this.#waiting.size === 0 && this.#attempts.size === 0;
  }

  // One dispatch for all that comes and ends in one turn of the event loop.
  #dispatchSoon(): void {
    if (this.#dispatching) return;
    this.#dispatching = true;
    setImmediate(() => {
      this.#dispatching = false;
      this.#dispatch();
    });
  }

  #dispatch(): void {
    for (const [taskId, execution] of this.#waiting) {
      const start = this.#notices.stateOf(execution);
      if (start === 'closed' || this.#limits.isFull(execution)) continue;
      // After a blocked event loop, the tasks may be somebody else's already.
      if (this.running >= this.#slotsMax + this.extraSlots || monotonicMs() >= this.#leaseMs) break;
      if (start === 'due') this.#notices.announce(execution);
      else {
        this.#waiting.delete(taskId);
        this.#start(execution);
      }
    }
    if (this.#isIdle()) for (const resolve of this.#onIdle.splice(0)) resolve();
  }

  #start(execution: AttemptSpec): void {
    const attempt: RunningAttempt = new RunningAttempt(toRunMessage(execution, 0), Date.now(), (request) =>
      serveRequest(request, { spec: execution, requests: this.#options.requests }, (reply) => attempt.answered(reply)),
    );
    const running: Running = { attempt, timer: undefined };
    const { timeoutMs } = execution;
    if (timeoutMs > 0) {
      const expire = () => this.#askToStop(running, () => attempt.abort(timeoutError(timeoutMs)));
      running.timer = setTimeout(expire, timeoutMs);
    }
    this.#attempts.set(execution, running);
    listeners.set(attempt, (state) => this.#onWait(execution, state));
    this.#limits.count(execution, 1);
    this.#stalls.start();
    owner.run(attempt, runHandler, attempt, this.#options.handlers);
    void Promise.resolve(attempt.outcome()).then((outcome) => this.#finish(execution, running, outcome));
  }

  #onWait(execution: AttemptSpec, state: 'waits' | 'goes_on'): void {
    this.#limits.wait(execution, state);
    this.#options.onSlots();
    this.#dispatchSoon();
  }

  /** Asks an attempt to stop. It has ended after the grace, whatever its handler does. */
  #askToStop(running: Running, ask: (running: Running) => void): void {
    const { attempt } = running;
    if (attempt.ended || attempt.isAborted) return;
    ask(running);
    clearTimeout(running.timer);
    running.timer = setTimeout(() => this.#giveUp(attempt), this.#options.graceMs);
  }

  #giveUp(attempt: RunningAttempt): void {
    const { taskId, order } = attempt;
    this.#options.logger.warn(
      { event: 'handler_not_stopped', taskId, handlers: handlersOfOrders([order]) },
      'a handler does not heed its signal; its attempt has ended, its code may go on',
    );
    // It ends as it was asked to.
    attempt.end({ kind: 'succeeded', result: undefined });
  }

  #finish(execution: AttemptSpec, { attempt, timer }: Running, outcome: AttemptResult): void {
    clearTimeout(timer);
    this.#attempts.delete(execution);
    this.#limits.count(execution, -1);
    if (this.#attempts.size === 0) this.#stalls.stop();
    this.#options.onEnd(execution, this.#endOf(attempt, this.#options.judge(outcome)));
    this.#dispatchSoon();
  }

  #endOf({ startedAt }: RunningAttempt, outcome: AttemptResult): AttemptResult {
    if (outcome.kind === 'failed') return { ...outcome, startedAt };
    const recorded = recordable(outcome.result, { bytesMax: this.#options.resultBytesMax, what: 'result' });
    if (recorded.kind === 'failed') return { ...recorded, startedAt };
    // A copy: the program may change the object before it is written.
    const result: unknown = recorded.json === undefined ? undefined : JSON.parse(recorded.json);
    return { kind: 'succeeded', result, startedAt };
  }

  #onStall(ms: number): void {
    const handlers = handlersOfOrders([...this.#attempts.values()].map(({ attempt }) => attempt.order));
    const advice = 'run handlers that compute by "reeve worker --handlers"';
    this.#options.logger.warn(
      { event: 'handlers_held_up', ms, handlers, advice },
      'the event loop was blocked: no handler went on, nor did the session of the worker',
    );
  }
}
