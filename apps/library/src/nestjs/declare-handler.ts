import {
  type AsStored,
  DoNotRetry,
  durableHandler,
  type HandlerDefaults,
  handler,
  type NamedHandler,
  type Schema,
} from '../index.ts';
import { invalidSetup } from './invalid-setup.ts';

// A global symbol, so that two copies of this package recognize each other's declarations.
const DECLARED = Symbol.for('reeve.nestjs.declared');

/** The argument of `declareHandler()`: the options of `@Process()`, with a name. */
export interface DeclareHandlerOptions<Input, Payload, Result, Returned> {
  /** The name that tasks refer to. */
  readonly name: string;
  /** Validates the payload when it is submitted, and before each attempt. */
  readonly payload?: Schema<Input, Payload>;
  /** Validates the method's return value before it is stored. */
  readonly result?: Schema<Returned, Result>;
  /** Task options for every submit of this declaration, such as its `queue`. */
  readonly defaults?: HandlerDefaults;
  /** Paths in the payload and the result that the console masks, such as `['card', 'user.email']`. */
  readonly sensitive?: readonly string[];
  /** The maximum number of concurrent attempts of this handler per worker. */
  readonly concurrency?: number;
  /** Makes the method a durable handler, which receives a `DurableHandlerContext`. */
  readonly durable?: boolean;
}

/** A handler without its code. Pass it to `submit()`, and to the `@Process()` of the method that implements it. */
export type HandlerDeclaration<Input, Payload, Result, Returned> = NamedHandler<Input, Payload, AsStored<Result>> & {
  readonly [DECLARED]: DeclareHandlerOptions<Input, Payload, Result, Returned>;
};

/**
 * Declares the name, options and types of a handler, so that services can submit to it without importing its processor.
 * The types are the payload and the result, or are inferred from the schemas.
 *
 * @example export const welcome = declareHandler<{ to: string }, string>({ name: 'welcome', defaults: { queue: 'mail' } });
 */
export function declareHandler<Input = unknown, Result = unknown, Payload = Input, Returned = Result>(
  options: DeclareHandlerOptions<Input, Payload, Result, Returned>,
): HandlerDeclaration<Input, Payload, Result, Returned> {
  if (typeof options?.name !== 'string')
    throw invalidSetup("declareHandler() requires a name. Example: declareHandler({ name: 'welcome' }).");
  const { durable, ...parts } = options;
  const run = () => {
    throw new DoNotRetry(`"${parts.name}" is only a declaration. Pass it to the @Process() of a method.`);
  };
  const declared = durable === true ? durableHandler({ ...parts, run }) : handler({ ...parts, run });
  return Object.assign(declared as NamedHandler<Input, Payload, never>, { [DECLARED]: options });
}

/** Returns the options of a value from `declareHandler()`. */
export function findDeclaredOptions(
  value: object,
): DeclareHandlerOptions<unknown, unknown, unknown, unknown> | undefined {
  return (value as Partial<HandlerDeclaration<unknown, unknown, unknown, unknown>>)[DECLARED];
}
