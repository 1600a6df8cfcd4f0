import type { AttemptOptions } from '@reeve/tasks';
import { findPathProblem } from '@reeve/tasks/sensitive';
import { BLANKS_ADVICE, FALLBACK_HANDLER, hasStrayBlank, RETRIES_MAX } from '@reeve/tasks/task';
import { findBatching } from '../handlers/batch-mark.ts';
import { isDurable } from '../handlers/durable-mark.ts';
import type { Handler } from '../handlers/handler.ts';
import { ReeveError } from '../reeve-error.ts';
import { invalid, quoteValue, within } from '../submit/argument-checks.ts';
import { parseKeepOrder } from './keep-order.ts';
import { requireKnownOptions } from './known-options.ts';
import { OPTION_NAMES } from './option-names.ts';
import { resolveOptions } from './resolve-options.ts';
import { parseRetain } from './retain.ts';
import { pickStartOptions, type StartOptions } from './start-options.ts';
import type { HandlerDefaults, SubmitOptions, TaskOptions } from './submit-options.ts';

/** An option of a submit, and the defaults that it replaces besides its own because they cannot be combined. */
const REPLACES: Readonly<Partial<Record<keyof TaskOptions, readonly (keyof TaskOptions)[]>>> = {
  runAt: ['delayMs', 'debounce'],
  delayMs: ['debounce'],
  shard: ['shards', 'eachHost', 'parallel'],
  shards: ['eachHost'],
  eachHost: ['shards'],
  unique: ['debounce'],
  debounce: ['unique', 'delayMs'],
};

type Declaring = Pick<Handler, 'defaults' | 'sensitive'>;

/** Returns the sensitive paths of a handler, unvalidated. */
export function listSensitive(handler: Declaring | undefined): readonly string[] {
  return [handler?.sensitive ?? [], handler?.defaults?.sensitive ?? []].flat();
}

/** Merges a handler's defaults with the options of one submit, which take precedence in either spelling. Keys and sensitive paths add up. */
export function mergeDefaults<T extends SubmitOptions>(handler: Declaring | undefined, own: T): T {
  const sensitive = listSensitive(handler).concat(own.sensitive ?? []);
  const options = sensitive.length > 0 ? { ...own, sensitive } : own;
  const defaults = handler?.defaults;
  if (defaults === undefined) return options;
  const given = Object.entries(resolveOptions(options)).filter(([, value]) => value !== undefined);
  const merged: Record<string, unknown> = { ...resolveOptions(defaults) };
  for (const [name, value] of given) {
    for (const replaced of REPLACES[name as keyof TaskOptions] ?? []) delete merged[replaced];
    if (name === 'repeat' && value === 'once') delete merged.retries;
  }
  Object.assign(merged, Object.fromEntries(given));
  if (Array.isArray(defaults.keys) && Array.isArray(own.keys))
    merged.keys = [...new Set([...defaults.keys, ...own.keys])];
  return merged as T;
}

/** Returns the defaults that a worker applies to every task of the handler. @throws ReeveError `invalid_task` */
export function toAttemptOptions(defaults: HandlerDefaults): AttemptOptions {
  const { retries, backoffMs, backoffMaxMs, timeoutMs, repeat, trace } = resolveOptions(defaults);
  const given = Object.entries({ retries, backoffMs, backoffMaxMs, timeoutMs }).flatMap(([name, value]) => {
    const max = name === 'retries' ? RETRIES_MAX : Number.MAX_SAFE_INTEGER;
    return value === undefined ? [] : [[name, within(value, { name, min: 0, max })] as const];
  });
  const flags = {
    ...(repeat === 'once' && { repeat }),
    ...(trace === 'child' && { trace }),
    ...(parseKeepOrder(defaults) && { keepOrder: true as const }),
  };
  return { ...Object.fromEntries(given), ...parseRetain(defaults.retain), ...flags };
}

const HANDLER_OPTIONS = {
  of: 'handler()',
  known: [
    'name',
    'on',
    'payload',
    'result',
    'defaults',
    'sensitive',
    'isolate',
    'concurrency',
    'run',
  ] satisfies (keyof Handler)[],
  nested: { under: 'defaults', names: OPTION_NAMES },
};

const DURABLE_OPTIONS = { ...HANDLER_OPTIONS, of: 'durableHandler()', known: [...HANDLER_OPTIONS.known, 'pinned'] };

const BATCH_OPTIONS = {
  ...HANDLER_OPTIONS,
  of: 'batchHandler()',
  known: [...HANDLER_OPTIONS.known, 'size', 'wait', 'by'],
};

/**
 * Validates a handler's options when a worker loads it. `handler()` does not, so that `reeve/handlers` loads without the
 * option table.
 *
 * @throws ReeveError `invalid_argument`
 */
export function checkHandler(handler: Handler, name: string): void {
  if (hasStrayBlank(name)) {
    const message = `The handler name ${quoteValue(name)} starts or ends with a blank.`;
    throw new ReeveError({ code: 'invalid_argument', advice: BLANKS_ADVICE }, message);
  }
  // The other fields of a class instance are its own state.
  if (!(Symbol.for('reeve.handler.instance') in handler))
    requireKnownOptions(
      handler,
      isDurable(handler) ? DURABLE_OPTIONS : findBatching(handler) ? BATCH_OPTIONS : HANDLER_OPTIONS,
    );
  if (handler.defaults !== undefined) checkDefaults(handler.defaults, name);
  if (handler.on !== undefined) checkSubscriber(name, pickStartOptions(handler.defaults ?? {}));
  const problem = findPathProblem(listSensitive(handler));
  if (problem !== undefined) {
    const { message, advice } = problem;
    throw new ReeveError({ code: 'invalid_argument', advice }, `Handler ${quoteValue(name)}: ${message}`);
  }
}

/** @throws ReeveError `invalid_argument` unless an emit can create the tasks of this handler */
export function checkSubscriber(name: string, { submitOnly: [option] = [] }: StartOptions): void {
  const refuse = (reason: string, advice: string) =>
    new ReeveError(
      { code: 'invalid_argument', advice },
      `Handler ${quoteValue(name)} cannot subscribe to an event, ${reason}.`,
    );
  if (name === FALLBACK_HANDLER) throw refuse('because it is the fallback handler', 'Give it a name.');
  if (option !== undefined)
    throw refuse(`because an emit cannot apply its default "${option}"`, 'Subscribe another handler that submits it.');
}

/** Validates the defaults that a worker applies. A submit validates the others. @throws ReeveError `invalid_argument` */
function checkDefaults(defaults: HandlerDefaults, name: string): void {
  try {
    if (typeof defaults !== 'object' || defaults === null)
      throw invalid(
        `Expected an object; got ${quoteValue(defaults)}.`,
        "Example: defaults: { retries: 5, backoff: '2s' }.",
      );
    const options: TaskOptions = resolveOptions(defaults);
    const single = (['id', 'runAt', 'retryOf', 'shard', 'encryptionKeyId'] as const).find(
      (option) => options[option] !== undefined,
    );
    if (single !== undefined) throw invalid(`"${single}" describes a single task.`, 'Pass it to submit().');
    const { retries = 0 } = toAttemptOptions(defaults);
    if (options.repeat === 'once' && retries > 0)
      throw invalid('An at-most-once task cannot have retries.', 'Remove "once" or "retries".');
  } catch (cause) {
    if (!(cause instanceof ReeveError)) throw cause;
    const message = `Invalid defaults of handler ${quoteValue(name)}: ${cause.message}`;
    throw new ReeveError({ ...cause.facts, code: 'invalid_argument' }, message, { cause });
  }
}
