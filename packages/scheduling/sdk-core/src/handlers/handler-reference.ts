import type { HandlerDefaults } from '../options/submit-options.ts';
import type { Schema } from './schema.ts';

/** What a submit needs of a handler. `handler()` and `durableHandler()` return it if they get a name. */
export interface HandlerReference<Input = unknown, Payload = unknown, Result = unknown> {
  readonly name: string;
  readonly payload?: Schema<Input, Payload>;
  readonly defaults?: HandlerDefaults;
  readonly sensitive?: readonly string[];
  run(payload: Payload, context: never): Result | Promise<Result>;
}

/** The payload that a submit of this handler takes. */
export type HandlerInput<Handler> =
  Handler extends HandlerReference<infer Input, infer _Payload, infer _Result> ? Input : unknown;

/** The result of a task of this handler. */
export type HandlerResult<Handler> =
  Handler extends HandlerReference<infer _Input, infer _Payload, infer Result> ? Result : unknown;

/** What makes a handler one that can be submitted by reference. */
export interface Named {
  readonly name: string;
}
