import { type Coordination, type TransactionPart, type Znode } from '../../client/index.ts';
import { type WaitOptions } from '../../recipes/index.ts';
import type { ConfigLayout } from './config-layout.ts';
export type BuildChange = (revision: number) => Promise<readonly TransactionPart[]>;
export declare class ConfigStore {
    #private;
    readonly layout: ConfigLayout;
    constructor(client: Coordination, layout: ConfigLayout);
    read(paths: readonly string[]): Promise<readonly (Znode | undefined)[]>;
    list(paths: readonly string[]): Promise<readonly (readonly string[])[]>;
    withRetry<T>(wait: WaitOptions, step: () => Promise<T>): Promise<T>;
    reading<T>(wait: WaitOptions, step: () => Promise<T>): Promise<T>;
    change(build: BuildChange, wait: WaitOptions): Promise<number>;
}
