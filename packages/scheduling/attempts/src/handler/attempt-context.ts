import type { Emitted, MiddlewareContext, RunContext, SubmitChild, TaskLogger } from '@reeve/sdk-core/handlers';
import type { RunMessage } from '../attempt/messages.ts';
import type { AttemptStreams } from '../streams/attempt-streams.ts';
import type { EmitArguments } from './task-emit.ts';

/** The attempt behind a context. */
interface ContextSource extends Pick<RunContext, 'handler' | 'logger' | 'save' | 'progress' | 'log'> {
  readonly message: RunMessage;
  readonly handlerSignal: AbortSignal;
  readonly children: { readonly submit: SubmitChild; emit(args: EmitArguments): Promise<Emitted> };
  openStreams(): AttemptStreams;
}

/**
 * The context that a handler and its middleware receive. Every member is an own, enumerable property that needs no `this`,
 * so that `{ ...context, db }` and destructuring keep it.
 */
export class AttemptContext implements MiddlewareContext, RunContext {
  // These two are created on first use, because each takes microseconds and most handlers need neither.
  static readonly #SIGNAL = lazyProperty('signal', function (this: AttemptContext) {
    return this.#attempt.handlerSignal;
  });
  static readonly #LOGGER = lazyProperty('logger', function (this: AttemptContext) {
    return this.#attempt.logger;
  });

  declare readonly signal: AbortSignal;
  declare readonly logger: TaskLogger;
  readonly taskId: RunContext['taskId'];
  readonly handler: string;
  /** Like `saved`, it is set before the handler or its middleware runs. */
  payload: unknown;
  readonly queue: string;
  readonly tags: RunContext['tags'];
  readonly submittedAt: number;
  readonly attempt: number;
  readonly retriesLeft: number;
  readonly deferrals: number;
  readonly workerId: string;
  readonly fence: number;
  readonly schedule: RunContext['schedule'];
  readonly shard: RunContext['shard'];
  readonly devices: RunContext['devices'];
  saved: unknown;
  readonly save: RunContext['save'] = (state) => this.#attempt.save(state);
  readonly progress: RunContext['progress'] = (fraction, note) => this.#attempt.progress(fraction, note);
  readonly log: RunContext['log'] = (...values) => this.#attempt.log(...values);
  readonly stream: RunContext['stream'] = (name) => this.#attempt.openStreams().open(name);
  readonly publish: RunContext['publish'] = (state) => this.#attempt.openStreams().publish(state);
  readonly submit = ((...args: Parameters<SubmitChild>) => this.#attempt.children.submit(...args)) as SubmitChild;
  readonly emit = ((...args: EmitArguments) => this.#attempt.children.emit(args)) as RunContext['emit'];
  readonly #attempt: ContextSource;

  constructor(attempt: ContextSource) {
    const { message } = attempt;
    this.#attempt = attempt;
    this.taskId = message.taskId;
    this.handler = attempt.handler;
    this.queue = message.queue;
    // A copy, because children inherit the original.
    this.tags = { ...message.tags };
    this.submittedAt = message.submittedAt;
    this.attempt = message.attempt;
    this.retriesLeft = message.retriesLeft ?? 0;
    this.deferrals = message.deferrals ?? 0;
    this.workerId = message.workerId;
    this.fence = message.fence;
    this.schedule = message.schedule;
    this.shard = message.shard;
    this.devices = message.devices;
    Object.defineProperty(this, 'signal', AttemptContext.#SIGNAL);
    Object.defineProperty(this, 'logger', AttemptContext.#LOGGER);
  }
}

function lazyProperty(name: string, get: () => unknown): PropertyDescriptor {
  return {
    get,
    set(value: unknown) {
      Object.defineProperty(this, name, { value, writable: true });
    },
    enumerable: true,
    configurable: true,
  };
}
