import type { Coordination } from '../client/index.ts';
import type { WaitOptions } from '../recipes/index.ts';
import { type ConfigOptions } from './config-options.ts';
import { type Entry, type PastRecord } from './model/records.ts';
export interface ConfigVersion extends PastRecord {
    readonly key: string;
    readonly version: number;
    readonly at: number;
}
export declare class ConfigHistory {
    #private;
    constructor(client: Coordination, options: ConfigOptions);
    list(tree: string, wait?: WaitOptions): Promise<readonly ConfigVersion[]>;
    before(trees: readonly string[]): Promise<number>;
    changesTo(trees: readonly string[], to: number): Promise<readonly Entry[]>;
}
