import type { Coordination } from '../client/index.ts';
import type { WaitOptions } from '../recipes/index.ts';
import { type ConfigOptions } from './config-options.ts';
import type { JsonValue } from './model/json.ts';
export interface ConfigValue {
    readonly key: string;
    readonly value: JsonValue;
    readonly version: number;
}
export declare class ConfigReader {
    #private;
    constructor(client: Coordination, options: ConfigOptions);
    read(tree?: string, wait?: WaitOptions): Promise<readonly ConfigValue[]>;
}
