import type { TaskId } from '@reeve/tasks';
import { ParentOptions } from '../children/parent-options.ts';
import type { CallOptions } from '../connection/call.ts';
import type { Session } from '../connection/session-access.ts';
import { takeOptions } from '../options/known-options.ts';
import type { TaskHandle } from '../results/task-handle.ts';
import { invalid } from '../submit/argument-checks.ts';
import { type SubmitMiddleware, submitThrough } from '../submit/middleware.ts';
import { newTaskId } from '../submit/task-id.ts';
import type { HandlerRequest } from '../submit/task-request.ts';
import { emitTraced } from '../submit/tracing.ts';
import { EMIT_OPTIONS, type EmitRequest, encodeEmit, takeEmit } from './emit-request.ts';
import { Emitter } from './emitter.ts';
import type { EmitOptions, Emitted, EventDefinition } from './event.ts';

interface ConnectionEmitterOptions extends Session {
  readonly middleware: readonly SubmitMiddleware[];
  /** Returns the task whose attempt is calling, if any. */
  readonly caller: () => TaskId | undefined;
  readonly toHandle: (taskId: TaskId) => TaskHandle;
}

/** Implements `reeve.emit()`: middleware, tracing, and what an emit takes from the task that makes it. */
export class ConnectionEmitter {
  readonly #emitter: Emitter;
  readonly #options: ConnectionEmitterOptions;
  readonly #parents: ParentOptions;

  constructor(options: ConnectionEmitterOptions) {
    this.#options = options;
    this.#emitter = new Emitter(options.connection, options.layout);
    this.#parents = new ParentOptions(options.connection, options.layout);
  }

  async emit(event: string | EventDefinition, payload: unknown, given?: EmitOptions & CallOptions): Promise<Emitted> {
    const { middleware, toHandle } = this.#options;
    const { signal, timeoutMs, ...options } = takeOptions(given, 'emit()', EMIT_OPTIONS);
    const request = await takeEmit(event, payload, options);
    if (middleware.length === 0) return this.#send(request, { signal, timeoutMs });
    const { event: name, id, idFor, ...fields } = request;
    let emitted: Emitted | undefined;
    const send = async (context: object) => {
      const { queue, ...changed } = context as EmitRequest & { readonly queue: string };
      if (queue !== 'default') throw invalid('A middleware cannot set the queue of an emit.', 'Skip a `task.event`.');
      emitted = await this.#send({ ...changed, id, idFor }, { signal, timeoutMs });
      return toHandle(emitted.tasks[0]?.taskId ?? newTaskId());
    };
    await submitThrough(middleware, fields as HandlerRequest, send, { event: name });
    return emitted as Emitted;
  }

  async #send(request: EmitRequest, limits: CallOptions): Promise<Emitted> {
    const stored = encodeEmit(this.#options.connection.codec, request);
    const taskId = this.#options.caller();
    const emitter = taskId && { ...(await this.#parents.of(taskId, limits)), taskId };
    return emitTraced((trace) => this.#emitter.emit(stored, { ...limits, emitter, trace }));
  }
}
