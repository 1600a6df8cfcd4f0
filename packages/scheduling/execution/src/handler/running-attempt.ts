import { format } from 'node:util';
import type { AttemptContext } from '@reeve/sdk/handlers';
import type { ScheduleTick, TaskError, TaskId } from '@reeve/tasks';
import { AttemptOutput } from '../attempt/attempt-output.ts';
import { type AttemptResult, abortError } from '../attempt/attempt-result.ts';
import type { AbortReason, HandlerMessage, HandlerReply, RunMessage } from '../attempt/messages.ts';
import { ChildSubmitter } from './child-submitter.ts';
import { ProgressReporter } from './progress-reporter.ts';
import { StateSaver } from './state-saver.ts';

/** An attempt that has started: what its handler is told, and its one way to end. */
export class RunningAttempt implements AttemptContext {
  readonly order: RunMessage;
  readonly startedAt: number;
  readonly taskId: TaskId;
  readonly queue: string;
  readonly attempt: number;
  readonly workerId: string;
  readonly fence: number;
  readonly schedule: ScheduleTick | undefined;
  readonly saved: unknown;
  readonly #tell: (message: HandlerMessage) => void;
  readonly #startedMs = performance.now();
  /** Made when somebody asks for the signal: most handlers do not. */
  #controller: AbortController | undefined;
  /** Made when it is used, too. */
  #saver: StateSaver | undefined;
  #children: ChildSubmitter | undefined;
  #teller: ProgressReporter | undefined;
  #output: AttemptOutput | undefined;
  #aborted: TaskError | undefined;
  /** Told of the end before the worker is. */
  observer: ((outcome: AttemptResult) => void) | undefined;
  #onEnd: ((outcome: AttemptResult) => void) | undefined;
  #outcome: AttemptResult | undefined;

  constructor(order: RunMessage, startedAt: number, tell: (message: HandlerMessage) => void) {
    this.order = order;
    this.startedAt = startedAt;
    this.taskId = order.taskId;
    this.queue = order.queue;
    this.attempt = order.attempt;
    this.workerId = order.workerId;
    this.fence = order.fence;
    this.schedule = order.schedule;
    this.saved = order.saved;
    this.#tell = tell;
  }

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.#aborted !== undefined) this.#controller.abort(reasonOf(this.#aborted));
    return this.#controller.signal;
  }

  /** A function of its own, as handlers take their context apart. */
  get save(): AttemptContext['save'] {
    return (state) => this.saver.save(state);
  }

  get progress(): AttemptContext['progress'] {
    return (fraction, note) => {
      if (this.ended) return;
      this.#teller ??= new ProgressReporter(this.order.n, this.#tell);
      this.#teller.say(fraction, note);
    };
  }

  get log(): AttemptContext['log'] {
    return (...values) => {
      if (!this.ended) this.output.write('log', `${format(...values)}\n`);
    };
  }

  get submit(): AttemptContext['submit'] {
    this.#children ??= new ChildSubmitter(this, (call, request) =>
      this.#tell({ kind: 'ask', n: this.order.n, call, request }),
    );
    return this.#children.submit;
  }

  get output(): AttemptOutput {
    this.#output ??= new AttemptOutput(this.order.n, this.#tell);
    return this.#output;
  }

  get saver(): StateSaver {
    this.#saver ??= new StateSaver(this.order.n, this.#tell);
    return this.#saver;
  }

  /** Takes what the worker answers to the handler. */
  answered(message: HandlerReply): void {
    if (message.kind === 'saved') this.saver.answered(message.answer);
    else this.#children?.answered(message.call, message.answer);
  }

  get ended(): boolean {
    return this.#outcome !== undefined;
  }

  get isAborted(): boolean {
    return this.#aborted !== undefined;
  }

  get ranMs(): number {
    return Math.round((performance.now() - this.#startedMs) * 1000) / 1000;
  }

  /** Asks the handler to stop. Whatever it answers from now on, this is how the attempt ends. */
  abort(error: TaskError): void {
    if (this.#aborted !== undefined) return;
    this.#aborted = error;
    this.#controller?.abort(reasonOf(error));
  }

  /** As `abort`, for a reason of the worker. Where it only leaves, the handler can still save what it has done. */
  stop(reason: AbortReason): void {
    if (reason === 'session_lost') this.saver.lose();
    this.abort(abortError(reason));
  }

  /** Ends the attempt, once: what comes later is ignored. */
  end(outcome: AttemptResult): void {
    if (this.#outcome !== undefined) return;
    this.#outcome = this.#aborted === undefined ? outcome : { kind: 'failed', error: this.#aborted, retry: 'policy' };
    this.#teller?.stop();
    this.#output?.flush();
    this.#saver?.lose();
    this.observer?.(this.#outcome);
    this.#onEnd?.(this.#outcome);
  }

  /** Waits for the end. */
  outcome(): AttemptResult | Promise<AttemptResult> {
    if (this.#outcome !== undefined) return this.#outcome;
    return new Promise((resolve) => {
      this.#onEnd = resolve;
    });
  }
}

function reasonOf(error: TaskError): DOMException {
  return new DOMException(error.message, error.code === 'timed_out' ? 'TimeoutError' : 'AbortError');
}
