import type { DynamicModule } from '@nestjs/common';
import type { ReeveModuleAsyncOptions, ReeveModuleOptions } from './module-options.ts';
export declare class ReeveModule {
    static forRoot(options?: ReeveModuleOptions): DynamicModule;
    static forRootAsync(options: ReeveModuleAsyncOptions): DynamicModule;
}
