import type { Coordination } from '../client/index.ts';
import type { WaitOptions } from '../recipes/index.ts';
import { type ConfigOptions } from './config-options.ts';
import { type JsonSchema } from './store/schemas.ts';
export declare class ConfigSchemas {
    #private;
    constructor(client: Coordination, options: ConfigOptions);
    list(wait?: WaitOptions): Promise<Readonly<Record<string, JsonSchema>>>;
    set(key: string, schema: JsonSchema, wait?: WaitOptions): Promise<void>;
    remove(key: string, wait?: WaitOptions): Promise<void>;
}
