import type { DynamicModule, OnApplicationShutdown, Provider } from '@nestjs/common';
import { ModulesContainer } from '@nestjs/core';
import { requireKnownOptions } from '@reeve/sdk-core/in-handler';
import { connect, Reeve } from '../index.ts';
import { invalidSetup } from './invalid-setup.ts';
import type { ReeveModuleAsyncOptions, ReeveModuleOptions, ReeveOptionsFactory } from './module-options.ts';
import { createNestLogger } from './nest-logger.ts';
import { DRAIN_MODULE, MODULE_OPTIONS, ReeveWorkers, RUNNING_WORKERS, WORKER_MODULE } from './worker-lifecycle.ts';

/** Provides the `Reeve` client to all modules, and runs the application's `@Process()` methods. Import it once. */
// biome-ignore lint/complexity/noStaticOnlyClass: Nest identifies a module by its class.
export class ReeveModule {
  /** Configures the module with fixed options. */
  static forRoot(options: ReeveModuleOptions = {}): DynamicModule {
    return ReeveModule.forRootAsync({ useFactory: () => options });
  }

  /** Configures the module with options that depend on other providers. */
  static forRootAsync(options: ReeveModuleAsyncOptions): DynamicModule {
    requireKnownOptions(options, {
      of: 'ReeveModule.forRootAsync()',
      known: ['imports', 'useFactory', 'inject', 'useClass', 'useExisting'],
    });
    return {
      module: ReeveModule,
      global: true,
      imports: [...(options.imports ?? []), WORKER_MODULE, DRAIN_MODULE],
      providers: [
        ...toOptionProviders(options),
        { provide: Reeve, inject: [MODULE_OPTIONS, ModulesContainer], useFactory: openClient },
        { provide: 'ReeveShutdown', inject: [Reeve], useFactory: closeOnShutdown },
        { provide: RUNNING_WORKERS, useFactory: () => new Map() },
        { provide: ReeveWorkers, inject: [RUNNING_WORKERS], useFactory: (byQueue): ReeveWorkers => ({ byQueue }) },
      ],
      exports: [Reeve, ReeveWorkers, MODULE_OPTIONS, RUNNING_WORKERS],
    };
  }
}

function toOptionProviders({ useFactory, inject = [], useClass, useExisting }: ReeveModuleAsyncOptions): Provider[] {
  const factory = useClass ?? useExisting;
  if (useFactory !== undefined && factory === undefined) return [{ provide: MODULE_OPTIONS, useFactory, inject }];
  if (factory === undefined || useFactory !== undefined || (useClass !== undefined && useExisting !== undefined))
    throw invalidSetup('ReeveModule.forRootAsync() requires exactly one of useFactory, useClass and useExisting.');
  const create = (instance: ReeveOptionsFactory) => instance.createReeveOptions();
  return [
    ...(useClass === undefined ? [] : [useClass]),
    { provide: MODULE_OPTIONS, useFactory: create, inject: [factory] },
  ];
}

function openClient(
  { worker: _, logger = createNestLogger(), ...options }: ReeveModuleOptions,
  modules: ModulesContainer,
): Promise<Reeve> {
  if ([...modules.values()].filter((module) => module.providers.has(MODULE_OPTIONS)).length > 1)
    throw invalidSetup(
      'ReeveModule is configured more than once. It is global, so call forRoot() only in the root module.',
    );
  return connect({ ...options, logger });
}

/** A test may have replaced the client with a partial mock. */
function closeOnShutdown(reeve: Partial<Reeve>): OnApplicationShutdown {
  return { onApplicationShutdown: () => reeve.close?.() };
}
