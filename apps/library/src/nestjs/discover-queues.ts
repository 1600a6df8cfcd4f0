import { isDeepStrictEqual } from 'node:util';
import { ContextIdFactory, type DiscoveryService, ModuleRef, type ModulesContainer } from '@nestjs/core';
import { type BatchOutcomes, batchHandler, durableHandler, handler } from '../index.ts';
import { readMetadata } from './decorators.ts';
import { invalidSetup } from './invalid-setup.ts';
import type { QueueWorkerSettings } from './module-options.ts';

type Provider = ReturnType<DiscoveryService['getProviders']>[number];
type Instance = Readonly<Record<string, (payload: unknown, context: object) => unknown>>;

/** What the worker of one queue runs. */
export interface DiscoveredQueue {
  settings: QueueWorkerSettings;
  /** By name. `method` is `Class.method`. */
  readonly handlers: Map<string, { readonly method: string; readonly handler: object }>;
}

/** Finds the `@Process()` methods of all providers and controllers, and groups them by queue. */
export function discoverQueues(modules: ModulesContainer): ReadonlyMap<string, DiscoveredQueue> {
  const queues = new Map<string, DiscoveredQueue>();
  // Several modules may provide the same class.
  const seen = new Set<object | null>([null]);
  for (const module of modules.values()) {
    for (const provider of [...module.providers.values(), ...module.controllers.values()]) {
      const prototype = findPrototype(provider);
      if (provider.isAlias || seen.has(prototype)) continue;
      seen.add(prototype);
      addHandlers(queues, prototype, (context) =>
        resolveInstance(provider, module.getProviderByKey<ModuleRef>(ModuleRef).instance, context),
      );
    }
  }
  return queues;
}

/** A factory that is not a singleton has created nothing yet, so only its token can name the class. */
function findPrototype({ instance, token }: Provider): object {
  return (instance ?? undefined) === undefined && typeof token === 'function'
    ? ((token.prototype ?? Object.prototype) as object)
    : (Object.getPrototypeOf(instance ?? {}) as object);
}

function addHandlers(
  queues: Map<string, DiscoveredQueue>,
  prototype: object,
  resolve: (context: object) => Promise<Instance>,
): void {
  const { processor, methods } = readMetadata(prototype);
  if (processor !== undefined && methods.size === 0)
    throw invalidSetup(
      `The processor ${prototype.constructor.name} has no handler. Add @Process() to a method, or @Process('*') for all names.`,
    );
  for (const [key, { name = key, durable, batch, isDeclared, ...parts }] of methods) {
    const method = `${prototype.constructor.name}.${key}`;
    const queue = parts.defaults?.queue ?? processor?.queue ?? 'default';
    if (isDeclared === true && parts.defaults?.queue === undefined && queue !== 'default')
      throw invalidSetup(
        `${method} serves the queue ${queue}, but its declaration submits to the queue default. Add defaults: { queue: '${queue}' } to declareHandler().`,
      );
    const found: DiscoveredQueue = queues.get(queue) ?? { settings: {}, handlers: new Map() };
    queues.set(queue, found);
    const other = found.handlers.get(name);
    if (other !== undefined)
      throw invalidSetup(
        `Both ${other.method} and ${method} handle "${name}" in the queue ${queue}. Rename one of them.`,
      );
    const run = async (payload: unknown, context: object) => {
      const instance = await resolve(context);
      return (instance[key] as Instance[string])(payload, context);
    };
    const definition = { ...parts, name, run };
    if (durable === true && batch !== undefined)
      throw invalidSetup(`${method} cannot have both "durable" and "batch".`);
    const batched = batch && batchHandler({ ...definition, ...batch, run: run as () => Promise<BatchOutcomes> });
    const declared = batched ?? (durable === true ? durableHandler(definition) : handler(definition));
    found.handlers.set(name, { method, handler: declared });
    found.settings = mergeSettings(found.settings, processor?.settings ?? {}, queue);
  }
}

function mergeSettings(earlier: QueueWorkerSettings, added: QueueWorkerSettings, queue: string): QueueWorkerSettings {
  const given = Object.entries(added).filter(([, value]) => value !== undefined);
  const conflict = given.find(([name, value]) => !isDeepStrictEqual(Reflect.get(earlier, name) ?? value, value));
  if (conflict === undefined) return { ...earlier, ...Object.fromEntries(given) };
  throw invalidSetup(
    `The processors of the queue ${queue} disagree on "${conflict[0]}". They share one worker, so set it once.`,
  );
}

/** A provider that is not a singleton is created for each attempt, with the handler's context as its request. */
async function resolveInstance(provider: Provider, module: ModuleRef, context: object): Promise<Instance> {
  if (provider.isDependencyTreeStatic() && !provider.isTransient) return provider.instance as Instance;
  const contextId = ContextIdFactory.create();
  module.registerRequestByContextId(context, contextId);
  return module.resolve(provider.token, contextId, { strict: true });
}
