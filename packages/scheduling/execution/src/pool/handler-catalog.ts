import type { AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import { messageOf } from '@reeve/base';
import type { HandlerRunOptions, RunOptionsByHandler } from '@reeve/durable/hosts/run-options';
import { buildSpec, toDeclaredOptions } from '@reeve/sdk/requests';
import type { EventOffers } from '@reeve/task-store';
import {
  type AttemptOptions,
  type BatchPolicy,
  type Declarations,
  type DeclaredOptions,
  FALLBACK_HANDLER,
  findUnbatchableOption,
  isTag,
  isWorkflow,
  type SubmitOnlyOption,
  type SubscriptionOffer,
  type Work,
} from '@reeve/tasks';

type HandlerWork = Extract<Work, { readonly kind: 'handler' }>;

/** The loaded handlers, their run options, and the number of running attempts of each. */
export class HandlerCatalog {
  #options = new Map<string, HandlerRunOptions | undefined>();
  readonly #running = new Map<string, number>();
  /** The attempts that count against the fallback handler, even if a reload adds a handler with their name. */
  readonly #inFallback = new WeakSet<AttemptSpec>();
  #sensitive: Declarations | undefined;
  #declared = new Map<string, DeclaredOptions>();
  #problems = new Map<string, string>();
  #offers: EventOffers | undefined;

  /** The sensitive paths of the handlers, if any. It is the same object until a reload. */
  get sensitive(): Declarations | undefined {
    return this.#sensitive;
  }

  /** The subscriptions of the handlers, if any. It is the same object until a reload. */
  get offers(): EventOffers | undefined {
    return this.#offers;
  }

  get names(): readonly string[] {
    return [...this.#options.keys()];
  }

  /** The handlers' default queues. */
  get queues(): readonly string[] {
    return [...this.#declared.values()].flatMap(({ queue }) => queue ?? []);
  }

  /** The defaults that the primary applies, by handler. */
  get declared(): Readonly<Record<string, DeclaredOptions>> | undefined {
    return this.#declared.size === 0 ? undefined : Object.fromEntries(this.#declared);
  }

  /** Describes the first handler whose defaults are invalid. A runner leaves that check to its worker, to start fast. */
  get problem(): string | undefined {
    return this.#problems.values().next().value;
  }

  /** The handlers with the default `once`. */
  get onceNames(): readonly string[] {
    return [...this.#options].flatMap(([name, options]) => (options?.defaults?.repeat === 'once' ? [name] : []));
  }

  /** The handlers that pin their tasks. */
  get pinnedNames(): readonly string[] {
    return [...this.#options].flatMap(([name, options]) => (options?.pinned ? [name] : []));
  }

  get hasDurableFallback(): boolean {
    return this.#options.get(FALLBACK_HANDLER)?.durable === true;
  }

  replace(names: readonly string[], runOptions: RunOptionsByHandler): void {
    const given = new Map(Object.entries(runOptions));
    this.#options = new Map(names.map((name) => [name, given.get(name)]));
    const declared = [...given].flatMap(([name, { sensitive }]) => (sensitive ? [[name, sensitive] as const] : []));
    this.#sensitive = declared.length === 0 ? undefined : Object.fromEntries(declared);
    this.#declared = new Map();
    this.#problems = new Map();
    for (const [name, own] of given) {
      try {
        // No emit adds an option, such as the key of a cost.
        if (own.event !== undefined) buildSpec({ ...own.start, handler: name }, 0);
        const options = { ...(own.start && toDeclaredOptions(own.start)), ...(own.batch && { batch: own.batch }) };
        const problem = findBatchProblem(name, own);
        if (problem !== undefined) this.#problems.set(name, problem);
        if (Object.keys(options).length > 0) this.#declared.set(name, options);
      } catch (error) {
        this.#problems.set(name, `Invalid defaults of handler "${name}": ${messageOf(error)}`);
      }
    }
    // Invalid options would make every emit of the event fail.
    this.#offers = toEventOffers([...given].filter(([name]) => !this.#problems.has(name)));
  }

  findProblem(work: HandlerWork): string | undefined {
    return this.#problems.size === 0 ? undefined : this.#problems.get(this.#resolve(work));
  }

  findKeys(work: HandlerWork): readonly string[] | undefined {
    return this.#declared.get(this.#resolve(work))?.keys;
  }

  findBatch(work: HandlerWork): BatchPolicy | undefined {
    return this.#options.get(this.#resolve(work))?.batch;
  }

  findSubmitOnly(work: HandlerWork): readonly SubmitOnlyOption[] | undefined {
    return this.#options.get(this.#resolve(work))?.submitOnly;
  }

  /** Whether the attempt calls a loaded handler. */
  has({ work }: AttemptSpec): boolean {
    return work.kind === 'handler' && this.#options.has(this.#resolve(work));
  }

  findDefaults(work: HandlerWork): AttemptOptions | undefined {
    return this.#options.get(this.#resolve(work))?.defaults;
  }

  isPinned(work: HandlerWork): boolean {
    return this.#options.get(this.#resolve(work))?.pinned === true;
  }

  isIsolated({ work }: AttemptSpec): boolean {
    return work.kind === 'handler' && this.#options.get(this.#resolve(work))?.isolate === true;
  }

  isDurable({ work }: AttemptSpec): boolean {
    return work.kind === 'handler' && this.#options.get(this.#resolve(work))?.durable === true;
  }

  /** Whether the attempt's handler has reached its concurrency limit. */
  isAtLimit({ work }: AttemptSpec): boolean {
    if (work.kind === 'command') return false;
    const limit = this.#options.get(this.#resolve(work))?.concurrency;
    return limit !== undefined && (this.#running.get(this.#resolve(work)) ?? 0) >= limit;
  }

  count(spec: AttemptSpec, change: 1 | -1): void {
    const { work } = spec;
    if (work.kind === 'command') return;
    if (change === 1 && this.#resolve(work) === FALLBACK_HANDLER) this.#inFallback.add(spec);
    const name = this.#inFallback.has(spec) ? FALLBACK_HANDLER : work.handler;
    const running = (this.#running.get(name) ?? 0) + change;
    if (running === 0) this.#running.delete(name);
    else this.#running.set(name, running);
  }

  /** The name of the handler that runs the work. A workflow never goes to the fallback handler. */
  #resolve(work: HandlerWork): string {
    return this.#options.has(work.handler) || isWorkflow({ work }) ? work.handler : FALLBACK_HANDLER;
  }
}

/** Describes an option that a batch handler cannot have. */
export function findBatchProblem(name: string, options: HandlerRunOptions): string | undefined {
  const { batch, start, defaults, submitOnly, durable } = options;
  if (batch === undefined) return undefined;
  const subject = `The batch handler "${name.slice(0, 200)}"`;
  if (name === FALLBACK_HANDLER || durable)
    return `${subject} cannot be ${durable ? 'durable' : 'the fallback handler'}.`;
  if (batch.by !== undefined && !isTag(batch.by, 'any'))
    return `${subject} has an invalid "by". Use the name of a tag: up to 64 letters, digits, ".", "_" and "-".`;
  const limits = { ...(start && toDeclaredOptions(start)), ...defaults };
  const option = submitOnly?.includes('debounce') ? '"debounce"' : findUnbatchableOption(limits);
  return (
    option &&
    `${subject} cannot have ${option} in its defaults, which would give every task a call of its own. Remove it, or use a plain handler.`
  );
}

/** Groups the subscriptions of handlers by event. Returns undefined if there are none. */
export function toEventOffers(handlers: readonly (readonly [string, HandlerRunOptions])[]): EventOffers | undefined {
  const offers = new Map<string, SubscriptionOffer[]>();
  for (const [handler, { event, start = {}, sensitive = [] }] of handlers)
    if (event !== undefined)
      offers.getOrInsert(event, []).push({ handler, options: JSON.parse(JSON.stringify(start)), sensitive });
  return offers.size === 0 ? undefined : offers;
}
