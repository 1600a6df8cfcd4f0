import { type DurableHandler, type Handler, type HandlerDefinition, type RunContext, type WorkerDefinition } from '../../sdk/index.ts';
import type { DurableRun, RunDurableOptions } from './durable-run-types.ts';
import type { HandlerRun, RunHandlerOptions } from './run-handler-types.ts';
export declare function runHandler(name: string, payload: unknown, options: RunHandlerOptions & {
    readonly worker: WorkerDefinition;
}): Promise<HandlerRun>;
export declare function runHandler(name: string, payload: unknown, options: RunDurableOptions & {
    readonly worker: WorkerDefinition;
}): Promise<DurableRun>;
export declare function runHandler<Input, Payload, Result>(handler: DurableHandler<Input, Payload, Result>, payload: Input, options?: RunDurableOptions<Result>): Promise<DurableRun<Result>>;
export declare function runHandler<Input, Payload, Result>(handler: Handler<Input, Payload, Result>, payload: Input, options?: RunHandlerOptions): Promise<HandlerRun<Result>>;
export declare function runHandler<Payload, Result>(handler: HandlerDefinition<Payload, Payload, Result>, payload: Payload, options?: RunHandlerOptions): Promise<HandlerRun<Result>>;
export declare function runHandler<Payload, Result>(handler: (payload: Payload, context: RunContext) => Result | Promise<Result>, payload: Payload, options?: RunHandlerOptions): Promise<HandlerRun<Result>>;
