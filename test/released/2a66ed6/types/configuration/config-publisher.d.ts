import type { Coordination } from '../client/index.ts';
import { type Changes } from './changes.ts';
import { type ChangeOptions, type ConfigOptions } from './config-options.ts';
export interface PublishOptions extends ChangeOptions {
    readonly expected?: Readonly<Record<string, number>> | undefined;
}
export interface Rollback {
    readonly keys: readonly string[];
    readonly to?: number | undefined;
}
export interface Published {
    readonly revision: number;
    readonly keys: readonly string[];
}
export declare class ConfigPublisher {
    #private;
    constructor(client: Coordination, options: ConfigOptions);
    publish(changes: Changes, options?: PublishOptions): Promise<Published>;
    rollback({ keys, to }: Rollback, options?: PublishOptions): Promise<Published>;
}
