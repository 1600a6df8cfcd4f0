import type { Coordination } from '../../client/index.ts';
import { type WaitOptions } from '../recipe/waiting.ts';
export declare class Counter {
    #private;
    readonly path: string;
    constructor(client: Coordination, path: string);
    get(options?: WaitOptions): Promise<number>;
    add(amount: number, options?: WaitOptions): Promise<number>;
    set(value: number, options?: WaitOptions): Promise<void>;
    stop(): Promise<void>;
}
