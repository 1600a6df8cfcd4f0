import { Inject, Injectable, type ScopeOptions } from '@nestjs/common';
import { REQUEST } from '@nestjs/core';
import { type BatchOptions, type HandlerParts, Reeve } from '../index.ts';
import { findDeclaredOptions, type HandlerDeclaration } from './declare-handler.ts';
import { invalidSetup } from './invalid-setup.ts';
import type { QueueWorkerSettings } from './module-options.ts';

/** The queue of a `@Processor()` class, and its injection scope. */
export interface ProcessorOptions extends Pick<ScopeOptions, 'scope'> {
  /** The queue. Default: `default`. */
  readonly name?: string;
}

/** The options of `handler()`. The name defaults to that of the method. */
export interface ProcessOptions extends Omit<HandlerParts<unknown, unknown, unknown>, 'run' | 'isolate'> {
  /** Makes the method a durable handler, which receives a `DurableHandlerContext`. */
  readonly durable?: boolean;
  /** Makes the method a batch handler, which receives an array of payloads and a `BatchContext`. */
  readonly batch?: BatchOptions;
}

/** What the decorators have recorded about a class and its base classes. */
export interface ProcessorMetadata {
  readonly processor: { readonly queue: string; readonly settings: QueueWorkerSettings } | undefined;
  readonly methods: ReadonlyMap<string, RecordedMethod>;
}

interface RecordedMethod extends ProcessOptions {
  readonly isDeclared?: boolean;
}

const PROCESSOR = 'reeve:processor';
const METHODS = 'reeve:methods';

/** The injection token of the handler's context, for request-scoped providers. It is the same as Nest's `REQUEST`. */
export const TASK_CONTEXT: string = REQUEST;

/** Injects the client. It is optional where the parameter has the type `Reeve` and the compiler emits metadata. */
export function InjectReeve(): PropertyDecorator & ParameterDecorator {
  return Inject(Reeve);
}

/** Marks a provider whose `@Process()` methods serve a queue, and configures the worker of that queue. */
export function Processor(queue: string | ProcessorOptions = {}, settings: QueueWorkerSettings = {}): ClassDecorator {
  const { name = 'default', scope, ...unknown }: ProcessorOptions = typeof queue === 'string' ? { name: queue } : queue;
  const [option] = Object.keys(unknown);
  if (option !== undefined)
    throw invalidSetup(
      `Unknown option "${option.slice(0, 200)}" of @Processor(). Example: @Processor('mail', { concurrency: 5 }).`,
    );
  return (target) => {
    // Without a scope, this would erase the scope of an `@Injectable()` on the same class.
    if (scope !== undefined) Injectable({ scope })(target);
    Reflect.defineMetadata(PROCESSOR, { queue: name, settings }, target.prototype as object);
  };
}

/** Marks a method as the implementation of a declared handler. The compiler checks its payload and its result. */
export function Process<Input, Payload, Result, Returned>(
  declaration: HandlerDeclaration<Input, Payload, Result, Returned>,
): <Method extends (payload: Payload, context: never) => Returned | Promise<Returned>>(
  prototype: object,
  key: string | symbol,
  descriptor: TypedPropertyDescriptor<Method>,
) => void;
/** Marks a method as a handler. It receives the payload and the context. The name `'*'` takes all other names of its queue. */
export function Process(options?: string | ProcessOptions): MethodDecorator;
export function Process(options: string | ProcessOptions = {}): MethodDecorator {
  const given = typeof options === 'string' ? { name: options } : options;
  const declared = findDeclaredOptions(given);
  const method: RecordedMethod = declared === undefined ? given : { ...declared, isDeclared: true };
  return (prototype, key) => {
    if (typeof prototype === 'function' || typeof key !== 'string')
      throw invalidSetup('@Process() requires a named instance method, and "experimentalDecorators" in tsconfig.json.');
    const own = (Reflect.getOwnMetadata(METHODS, prototype) ?? new Map()) as Map<string, RecordedMethod>;
    if (own.has(key)) throw invalidSetup(`The method ${key} has @Process() twice. Use one method for each name.`);
    // Recorded by name, because another decorator may replace the function.
    Reflect.defineMetadata(METHODS, own.set(key, method), prototype);
  };
}

export function readMetadata(prototype: object | null): ProcessorMetadata {
  if (prototype === null) return { processor: undefined, methods: new Map() };
  const base = readMetadata(Object.getPrototypeOf(prototype));
  return {
    processor: Reflect.getOwnMetadata(PROCESSOR, prototype) ?? base.processor,
    methods: new Map([...base.methods, ...(Reflect.getOwnMetadata(METHODS, prototype) ?? [])]),
  };
}
