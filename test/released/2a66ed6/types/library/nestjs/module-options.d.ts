import type { FactoryProvider, ModuleMetadata, Type } from '@nestjs/common';
import type { ConnectOptions, WorkerParts, WorkerRunSettings } from '../index.ts';
export type QueueWorkerSettings = Omit<WorkerRunSettings, keyof ConnectOptions | "queues" | "signals" | "onError">;
export interface ReeveModuleOptions extends ConnectOptions {
    readonly worker?: false | (QueueWorkerSettings & Pick<WorkerParts, "middleware" | "onError">) | undefined;
}
export interface ReeveOptionsFactory {
    createReeveOptions(): ReeveModuleOptions | Promise<ReeveModuleOptions>;
}
export interface ReeveModuleAsyncOptions extends Pick<ModuleMetadata, "imports"> {
    readonly useFactory?: FactoryProvider<ReeveModuleOptions>["useFactory"];
    readonly inject?: FactoryProvider["inject"];
    readonly useClass?: Type<ReeveOptionsFactory>;
    readonly useExisting?: Type<ReeveOptionsFactory>;
}
