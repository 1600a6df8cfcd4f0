/* Declares events. It uses nothing of Node, and nothing of the client. */
import type { EmittedTask } from '@reeve/tasks';
import { EVENT_NAME_RULE, isEventName } from '@reeve/tasks/task';
import type { OmittedPayload, PayloadInput } from '../handlers/payload-types.ts';
import type { Schema } from '../handlers/schema.ts';
import type { CheckedPaths } from '../handlers/sensitive-paths.ts';
import { requireKnownOptions } from '../options/known-options.ts';
import type { Duration } from '../options/submit-options.ts';
import { ReeveError } from '../reeve-error.ts';

/** An event that producers emit and handlers subscribe to. Create it with `event()`. */
export interface EventDefinition<Input = unknown, Payload = Input> {
  /** Up to 128 letters, digits, `.`, `:`, `_` and `-`, such as `'user.signed-up'`. */
  readonly name: string;
  /** Validates the payload on each emit, and is the payload schema of the subscribers. */
  readonly payload?: Schema<Input, Payload>;
  /** Paths in the payload that are masked in the tasks of all subscribers. */
  readonly sensitive?: readonly string[];
}

/** The options of an emit. Its tasks take all others from their handlers. */
export interface EmitOptions {
  /** Up to 256 characters. An emit that repeats the id of an earlier one of the same event creates no task. */
  readonly id?: string | undefined;
  /** How long the id is remembered at least. Default: 24 hours. */
  readonly idFor?: Duration | undefined;
  /** Added to the default tags of each subscriber. */
  readonly tags?: Readonly<Record<string, string>> | undefined;
  /** The tenant of all its tasks. */
  readonly fairnessKey?: string | number | undefined;
  /** Further paths to mask. */
  readonly sensitive?: readonly string[] | undefined;
  /** The key that encrypts its tasks. Default: that of the emitting task, or of the connection. */
  readonly encryptionKeyId?: string | undefined;
}

/** The options of `context.emit()`. */
export interface TaskEmitOptions extends EmitOptions {
  /** Tells apart the emits of one event within a task, such as the id of an item in a loop. Default: `id`. */
  readonly key?: string | undefined;
}

/** The result of an emit. */
export interface Emitted {
  /** One task for each subscriber, sorted by handler. For a duplicate, the tasks of the first emit. */
  readonly tasks: readonly EmittedTask[];
  /** Whether an earlier emit had the same id, so that this one has created nothing. A task's own retry does not count. */
  readonly duplicate: boolean;
}

/** Emits an event, by its definition or its name. */
export interface Emit<Options, Result = Emitted> {
  <Input>(event: EventDefinition<Input, unknown>, payload: NoInfer<Input>, options?: Options): Promise<Result>;
  <Input>(event: EventDefinition<Input, unknown>, ...payload: OmittedPayload<NoInfer<Input>>): Promise<Result>;
  (event: string, payload?: unknown, options?: Options): Promise<Result>;
}

interface EventParts<Paths extends readonly string[], Input> {
  readonly name: string;
  readonly sensitive?: Paths & NoInfer<CheckedPaths<Paths, Input>>;
}

/**
 * Declares an event. Each emit creates one task for every handler that has it as its `on`.
 *
 * @example
 * export const signedUp = event({ name: 'user.signed-up', payload: z.object({ email: z.string() }) });
 * export const welcome = handler({ on: signedUp, run: ({ email }) => sendWelcome(email) });
 */
export function event<Input, Payload, const Paths extends readonly string[] = readonly string[]>(
  parts: EventParts<Paths, Input> & { readonly payload: Schema<Input, Payload> },
): EventDefinition<Input, Payload>;
export function event<Payload = unknown>(
  parts: Omit<EventDefinition, 'payload'>,
): EventDefinition<PayloadInput<Payload>, Payload>;
export function event(parts: EventDefinition): EventDefinition {
  requireKnownOptions(parts, { of: 'event()', known: ['name', 'payload', 'sensitive'] });
  requireEventName(parts.name);
  return { ...parts };
}

/** Returns the name of an event. @throws ReeveError `invalid_argument` */
export function requireEventName(given: unknown): string {
  const name = typeof given === 'object' && given !== null && 'name' in given ? given.name : given;
  if (isEventName(name)) return name;
  const [message, advice] = describeInvalidEvent(name);
  throw new ReeveError({ code: 'invalid_argument', advice }, message);
}

function describeInvalidEvent(given: unknown): readonly [message: string, advice: string] {
  const rule = `Use ${EVENT_NAME_RULE}, such as "user.signed-up".`;
  if (typeof given === 'string') return [`Invalid event name ${JSON.stringify(given.slice(0, 200))}.`, rule];
  if (Array.isArray(given))
    return ['Expected one event; got an array.', 'Declare one handler for each event. They can share a function.'];
  if (given === undefined || given === null)
    return [
      `Invalid event name: it is ${given}.`,
      'Pass a name or the result of event(), and check for a circular import.',
    ];
  const shown = typeof given === 'object' ? 'an object without `name`' : `a ${typeof given}`;
  return [
    `Expected an event or its name; got ${shown}.`,
    'Pass a name such as "user.signed-up", or the result of event().',
  ];
}

interface Subscribing extends Omit<EventDefinition, 'name'> {
  readonly on?: string | EventDefinition;
}

/** Returns the members that a handler takes from its event. @throws ReeveError `invalid_argument` */
export function inheritFromEvent(parts: Subscribing): Omit<EventDefinition, 'name'> | undefined {
  if (!('on' in parts)) return undefined;
  // A circular import makes it undefined, and the handler would then miss every emit.
  requireEventName(parts.on);
  if (typeof parts.on !== 'object') return undefined;
  const { payload = parts.on.payload, sensitive = [] } = parts;
  const paths = parts.on.sensitive && { sensitive: [...new Set([sensitive, parts.on.sensitive].flat())] };
  return { ...(payload && { payload }), ...paths };
}
