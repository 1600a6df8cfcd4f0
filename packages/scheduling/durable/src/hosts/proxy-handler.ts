import type { RunningAttempt } from '@reeve/attempts/handler/running-attempt';
import { type MisuseError, misuse } from '@reeve/attempts/journal/misuse-error';
import { type Deferred, deferred, unreachable } from '@reeve/base';
import type { DurableHandlerContext, StepContext, UndoContext } from '@reeve/sdk-core/handlers';
import type { TaskHandle } from '@reeve/sdk-core/in-handler';
import { parseTraceHeaders } from '@reeve/tasks';
import type { StepTimeout } from '../steps/step-execution.ts';
import { toCallError, unwrapEnd } from './call-errors.ts';
import type { Call, CallAnswer, FunctionEnd, SubmitCall, TryRequest, Write } from './exchange.ts';
import { ProxyRaces } from './proxy-races.ts';
import { type RemoteTries, toTryId } from './remote-tries.ts';

const MESSAGE_MAX = 4_096;

type OpenCall = Exclude<Call, { readonly do: 'write' | 'end' | 'restart' }>;

export interface ProxyHandlerOptions {
  readonly attempt: RunningAttempt;
  readonly tries: RemoteTries;
  readonly onAnswer: () => void;
  /** Ends the pass with an error that the handler cannot catch. */
  readonly onMisuse: (error: MisuseError) => void;
  /** Leaves the task to other code, because the handler or an undo cannot read a recorded value. */
  readonly onUnreadable: (subject: string, reader: 'handler' | 'undo') => void;
  /** Called inside a step whose function has been running since another console began it. */
  readonly onAdopt?: () => void;
  /** Without it, the engine enforces the timeouts of steps. */
  readonly takeOverTimeout?: () => StepTimeout | undefined;
  /** Called inside a step that has an undo. */
  readonly onUndoable?: () => void;
  /** Surrounds the wait for the handler's next call. */
  readonly awaitHandler: (arrived: Promise<void>) => Promise<void>;
  /** Called inside a step whose try the worker has given up. */
  readonly onGivenUp: () => void;
}

/**
 * Stands for a durable handler that runs on an HTTP worker. It makes each call of that handler on the real context, in the
 * same order. The engine checks the arguments, as it does for a handler in JavaScript.
 */
export class ProxyHandler {
  /** The number of calls that have arrived. Their ids count from 1. */
  received = 0;
  /** The handler has one call open at a time, so it has had the earlier answers. */
  lastAnswer: CallAnswer | undefined;
  /** The span of the handler's latest submit. */
  trace: SubmitCall['trace'];
  readonly #options: ProxyHandlerOptions;
  readonly #queue: Call[] = [];
  #arrived: Deferred<void> | undefined;
  /** The id of the latest call that has begun. */
  #open: number | undefined;
  /** A misuse during an open call. The calls before that one are still replayed, because an undo needs them. */
  #cutOff: Extract<Call, { readonly do: 'end' }> | undefined;
  readonly #inAll = new Map<number, OpenCall>();
  readonly #children = new Map<string, TaskHandle<unknown>>();
  readonly #races = new ProxyRaces();
  readonly #errors = new Map<number, unknown>();

  constructor(options: ProxyHandlerOptions) {
    this.#options = options;
  }

  /** Ignores a call that is not the next one. */
  add(call: Call): void {
    if (call.id !== this.received + 1) return;
    this.received = call.id;
    this.#queue.push(call);
    this.#arrived?.resolve();
    // Handle it now and not from the queue: a replay for an undo ends with its last recorded outcome, before it would
    // get here.
    if (call.do === 'end' && call.end.cannotRead !== undefined)
      this.#options.onUnreadable(call.end.cannotRead, 'handler');
    if (call.do !== 'end' || call.end.misuse === undefined || call.during === undefined) return;
    this.#cutOff = call;
    if (this.#open === call.during) void this.#end(call.end);
  }

  async run(context: DurableHandlerContext): Promise<unknown> {
    for (;;) {
      for (const call of this.#queue.splice(0)) {
        if (call.id === this.#cutOff?.during) return this.#end(this.#cutOff.end);
        if (call.do === 'end' && call.end.cannotRead !== undefined) return new Promise(() => {});
        if (call.do === 'end') return this.#end(call.end);
        if (call.do === 'restart') return context.restart(call.payload);
        if (call.do === 'write') this.#write(call.write);
        else if ('inAll' in call && call.inAll === true) this.#inAll.set(call.id, call);
        else await this.#answer(context, call);
      }
      this.#arrived = deferred();
      if (this.#queue.length === 0) await this.#options.awaitHandler(this.#arrived.promise);
    }
  }

  async #answer(context: DurableHandlerContext, call: OpenCall): Promise<void> {
    const { id } = call;
    this.#open = id;
    try {
      const value = await this.#begin(context, call);
      this.lastAnswer = { id, value: call.do === 'submit' ? this.#keepChild(id, value as TaskHandle<unknown>) : value };
    } catch (error) {
      this.#errors.set(id, error);
      this.lastAnswer = { id, error: toCallError(error) };
    }
    this.#options.onAnswer();
  }

  #begin(context: DurableHandlerContext, call: OpenCall): Promise<unknown> {
    const name = ('name' in call ? call.name : undefined) as string;
    switch (call.do) {
      case 'step': {
        const { id } = call;
        const options = { ...call.options, ...(call.undo && this.#toUndo(id)) };
        const run = this.#toFunction(id, { hasUndo: call.undo === true });
        return context.step(name, run, options);
      }
      case 'sleep':
        return 'until' in call
          ? context.sleepUntil(name, call.until as number)
          : context.sleep(name, call.duration as number);
      case 'signal':
        return context.waitForSignal(name, { ...call.options });
      case 'changed':
        return context.changed(name, { ...call.options });
      case 'commit':
        return context.commit();
      case 'now':
        return context.now().then(Number);
      case 'race':
        return this.#races.run(context, call.items, (item) => this.#beginMember(context, item));
      case 'submit':
        return this.#submit(context, call);
      case 'emit': {
        const { event, payload, ...options } = call.emit;
        this.trace = parseTraceHeaders(call.trace?.traceparent, call.trace?.tracestate);
        return context.emit(event, payload, { ...options, key: call.key });
      }
      case 'result':
      case 'finished':
        return this.#children.get(call.child)?.[call.do]() ?? this.#failUnknown(call.child);
      case 'cancel':
        return this.#children.get(call.child)?.cancel(call.options) ?? this.#failUnknown(call.child);
      case 'all': {
        const items = call.items.map((item) => this.#beginItem(context, item));
        return context.all(items);
      }
      default:
        return unreachable(call);
    }
  }

  #beginItem(context: DurableHandlerContext, item: number | string): Promise<unknown> | TaskHandle<unknown> {
    if (typeof item === 'string') return this.#children.get(item) ?? this.#failUnknown(item);
    const call = this.#inAll.get(item);
    this.#inAll.delete(item);
    return call === undefined ? this.#failUnknown(item) : this.#begin(context, call);
  }

  #beginMember(context: DurableHandlerContext, item: number | string) {
    const isStep = typeof item === 'number' && this.#inAll.get(item)?.do === 'step';
    const begun = this.#beginItem(context, item);
    return { outcome: 'taskId' in begun ? begun.result() : begun, isStep };
  }

  #submit(context: DurableHandlerContext, call: SubmitCall & { readonly id: number }): Promise<unknown> {
    const { id, task, childKey, detach = false, repeatable, undo } = call;
    const { handler, payload, ...given } = task;
    this.trace = parseTraceHeaders(call.trace?.traceparent, call.trace?.tracestate);
    const options = { ...given, childKey: childKey as string, detach, repeatable, ...(undo && this.#toUndo(id)) };
    return context.submit(handler as string, payload, options);
  }

  #keepChild(id: number, handle: TaskHandle<unknown>) {
    const child = String(id);
    this.#children.set(child, handle);
    return { child, taskId: handle.taskId, joined: handle.joined };
  }

  /** A separate method, so that the closure, which the engine keeps, does not keep the whole call in memory. */
  #toFunction(call: number, { hasUndo }: { readonly hasUndo: boolean }) {
    return (step: StepContext) => {
      if (hasUndo) this.#options.onUndoable?.();
      return this.#runTry({ call }, step);
    };
  }

  #toUndo(call: number) {
    const undo = (result: unknown, step: UndoContext) =>
      this.#runTry({ call, undo: { result, stepKey: step.stepKey } }, step);
    return { undo };
  }

  async #runTry(subject: Pick<TryRequest, 'call' | 'undo'>, step: StepContext): Promise<unknown> {
    const { attempt, tries, onAdopt, onGivenUp, onUnreadable, takeOverTimeout } = this.#options;
    const name = attempt.durableScope?.findStep()?.name ?? '';
    if (tries.isRunning(toTryId(name, step.attempt))) onAdopt?.();
    let isAnnounced = attempt.streams !== undefined;
    const onWrite = (write: Write) => {
      // Mark the start of the step in the stream, which voids the chunks of its earlier tries. A first attempt normally
      // skips that, but a previous console may already have stored chunks of this try.
      if (write.stream !== undefined && !isAnnounced) attempt.openStreams().beginStep(name);
      isAnnounced ||= write.stream !== undefined;
      this.#write(write);
    };
    const end = await tries.run({ ...subject, name, step, timeout: takeOverTimeout?.(), onWrite });
    if (end === undefined) return onGivenUp();
    if (step.signal.aborted && end.result !== undefined) return end.result;
    if (end.cannotRead === undefined) return this.#end(end);
    onUnreadable(end.cannotRead, 'undo');
    return new Promise(() => {});
  }

  #end(end: FunctionEnd): unknown {
    if (end.misuse === undefined) return unwrapEnd(end, this.#errors);
    const error = misuse(end.misuse, (end.error?.message ?? '').slice(0, MESSAGE_MAX));
    if (this.#options.attempt.durableScope?.findStep() === undefined) return this.#fail(error);
    throw error;
  }

  #write({ log, stream, value }: Write): void {
    const { attempt } = this.#options;
    if (log !== undefined) attempt.output.write('log', log);
    else if (stream === undefined) attempt.context.publish(value);
    else void attempt.context.stream(stream).write(value);
  }

  #failUnknown(item: number | string): Promise<never> {
    return this.#fail(misuse('step_invalid', `The worker refers to the unknown call or child ${item}.`));
  }

  #fail(error: MisuseError): Promise<never> {
    this.#options.onMisuse(error);
    return new Promise(() => {});
  }
}
