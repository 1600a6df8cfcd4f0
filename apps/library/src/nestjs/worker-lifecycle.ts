import { type DynamicModule, Logger, type OnApplicationBootstrap, type OnModuleDestroy } from '@nestjs/common';
import { ModulesContainer } from '@nestjs/core';
import { isConnectedTo } from '@reeve/sdk-core/connecting';
import { defineWorker, type ProgramWorker, Reeve, runWorker } from '../index.ts';
import { type DiscoveredQueue, discoverQueues } from './discover-queues.ts';
import { invalidSetup } from './invalid-setup.ts';
import type { ReeveModuleOptions } from './module-options.ts';
import { createNestLogger } from './nest-logger.ts';

export const MODULE_OPTIONS = Symbol('ReeveModuleOptions');
/** The map behind `ReeveWorkers.byQueue`. */
export const RUNNING_WORKERS = Symbol('ReeveRunningWorkers');

type RunningWorkers = Map<string, ProgramWorker>;
type Injected = [ReeveModuleOptions, ModulesContainer, Reeve, RunningWorkers];

class ReeveWorkerModule {}
class ReeveDrainModule {}

/** Starts one worker per queue when the application has started, and drains them before it shuts down. */
class WorkerLifecycle implements OnApplicationBootstrap, OnModuleDestroy {
  readonly #workers: RunningWorkers;
  readonly #options: ReeveModuleOptions;
  readonly #modules: ModulesContainer;
  readonly #client: Partial<Reeve>;

  constructor(...[options, modules, client, workers]: Injected) {
    this.#workers = workers;
    this.#client = client;
    this.#options = options;
    this.#modules = modules;
    // Handlers may use any provider. Nest starts modules from the highest distance to the lowest. Version 10 destroys
    // them in the same order and later versions in reverse, so a module at each end drains the workers.
    for (const module of modules.values()) {
      if (module.metatype === ReeveWorkerModule) module.distance = -1;
      if (module.metatype === ReeveDrainModule) module.distance = Number.POSITIVE_INFINITY;
    }
  }

  async onApplicationBootstrap(): Promise<void> {
    if (this.#options.worker === false) return;
    try {
      const queues = discoverQueues(this.#modules);
      this.#rejectSharedResources(queues.size);
      // Workers have connections of their own, so those of a test with a mocked client would take real tasks.
      if (!isConnectedTo(this.#client, this.#options)) {
        new Logger('Reeve').log("Starting no workers: the Reeve provider is not a client of this module's cluster.");
        return;
      }
      const started = await Promise.allSettled([...queues].map(([queue, found]) => this.#start(queue, found)));
      const failure = started.find((result) => result.status === 'rejected');
      if (failure !== undefined) throw failure.reason;
    } catch (error) {
      // Nest runs no shutdown hooks after a failed start, and open connections would keep the process alive.
      await this.onModuleDestroy();
      await this.#client.close?.();
      throw error;
    }
  }

  onModuleDestroy(): Promise<void> {
    return drainAll(this.#workers);
  }

  #rejectSharedResources(workers: number): void {
    const { resources, devices } = this.#options.worker || {};
    if (workers > 1 && (resources ?? devices) !== undefined)
      throw invalidSetup(
        'The worker of each queue would offer the same resources and devices. Set them in @Processor().',
      );
  }

  async #start(queue: string, { handlers, settings }: DiscoveredQueue): Promise<void> {
    const { connect, root, namespace, auth, tls, encryption, logger = createNestLogger(), worker } = this.#options;
    const { middleware, onError, ...shared } = worker || {};
    const definition = defineWorker({
      handlers: [...handlers.values()].map(({ handler }) => handler),
      middleware,
      onError,
    });
    const connection = { connect, root, namespace, auth, tls, encryption, logger };
    // Nest handles the signals.
    this.#workers.set(
      queue,
      await runWorker(definition, { ...connection, ...shared, ...settings, queues: [queue], signals: [] }),
    );
  }
}

async function drainAll(workers: RunningWorkers): Promise<void> {
  await Promise.all(workers.values().map((worker) => worker.drain()));
}

/**
 * A module of its own, because the client has the opposite lifetime: it opens first and closes last. It must export
 * nothing: whatever its distance, Nest starts a module early if a global module injects from it.
 */
export const WORKER_MODULE: DynamicModule = {
  module: ReeveWorkerModule,
  providers: [
    {
      provide: WorkerLifecycle,
      inject: [MODULE_OPTIONS, ModulesContainer, Reeve, RUNNING_WORKERS],
      useFactory: (...injected: Injected) => new WorkerLifecycle(...injected),
    },
  ],
};

/** Drains the workers where Nest would otherwise destroy other modules first. */
export const DRAIN_MODULE: DynamicModule = {
  module: ReeveDrainModule,
  providers: [
    {
      provide: 'ReeveDrain',
      inject: [RUNNING_WORKERS],
      useFactory: (workers: RunningWorkers): OnModuleDestroy => ({ onModuleDestroy: () => drainAll(workers) }),
    },
  ],
};

/** The running workers of the application, for health checks and metrics. Inject it by its type. */
export abstract class ReeveWorkers {
  /** The worker of each queue. It is empty until the application has started. */
  abstract readonly byQueue: ReadonlyMap<string, ProgramWorker>;
}
