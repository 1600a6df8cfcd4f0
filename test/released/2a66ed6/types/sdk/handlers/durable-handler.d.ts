import type { AsJson } from './as-json.ts';
import type { DurableContext, DurableHandlerContext } from './durable-context.ts';
import { DURABLE_MARK } from './durable-mark.ts';
import type { Handler, HandlerParts, NamedHandler } from './handler.ts';
import type { Schema } from './schema.ts';
export interface DurableHandlerParts<Input, Payload, Result> extends Omit<HandlerParts<Input, Payload, Result>, "run"> {
    run(payload: Payload, context: DurableHandlerContext): Result | Promise<Result>;
}
export interface DurableHandler<Input = unknown, Payload = unknown, Result = unknown> extends Handler<Input, Payload, Result> {
    run(payload: Payload, context: DurableContext): Result | Promise<Result>;
    readonly [DURABLE_MARK]: object;
}
export type DeclaredDurableHandler<Input, Payload, Result> = DurableHandler<Input, Payload, AsJson<Result>> & Pick<NamedHandler<Input, Payload, Result>, "name">;
interface Named {
    readonly name: string;
}
export declare function durableHandler<Input, Payload, Result>(parts: DurableHandlerParts<Input, Payload, Result> & Named & {
    readonly payload: Schema<Input, Payload>;
}): DeclaredDurableHandler<Input, Payload, Result>;
export declare function durableHandler<Payload, Result>(parts: DurableHandlerParts<Payload, Payload, Result> & Named): DeclaredDurableHandler<Payload, Payload, Result>;
export declare function durableHandler<Input, Payload, Result>(parts: DurableHandlerParts<Input, Payload, Result>): DurableHandler<Input, Payload, Result>;
type StepCause = Error & {
    readonly code?: any;
    readonly status?: string | number;
    readonly statusCode?: string | number;
};
export declare class StepFailedError extends Error {
    readonly name = "StepFailedError";
    readonly code = "step_failed";
    readonly step: string;
    readonly cause: StepCause;
    constructor(step: string, cause: StepCause);
    static [Symbol.hasInstance](value: unknown): value is StepFailedError;
}
export {};
