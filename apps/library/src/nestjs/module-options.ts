import type { FactoryProvider, ModuleMetadata, Type } from '@nestjs/common';
import type { ConnectOptions, WorkerParts, WorkerRunSettings } from '../index.ts';

/** The settings of the worker for one queue: those of `runWorker()`, without the connection and the signals. */
export type QueueWorkerSettings = Omit<WorkerRunSettings, keyof ConnectOptions | 'queues' | 'signals' | 'onError'>;

/** The options of `connect()`, and the settings of the application's workers. */
export interface ReeveModuleOptions extends ConnectOptions {
  /** Applies to the worker of each queue. With `false`, this process only submits tasks. */
  readonly worker?: false | (QueueWorkerSettings & Pick<WorkerParts, 'middleware' | 'onError'>) | undefined;
}

/** A provider that creates the module's options. */
export interface ReeveOptionsFactory {
  createReeveOptions(): ReeveModuleOptions | Promise<ReeveModuleOptions>;
}

/** The argument of `forRootAsync()`. It requires one of `useFactory`, `useClass` and `useExisting`. */
export interface ReeveModuleAsyncOptions extends Pick<ModuleMetadata, 'imports'> {
  readonly useFactory?: FactoryProvider<ReeveModuleOptions>['useFactory'];
  /** The providers that `useFactory` receives. */
  readonly inject?: FactoryProvider['inject'];
  readonly useClass?: Type<ReeveOptionsFactory>;
  readonly useExisting?: Type<ReeveOptionsFactory>;
}
