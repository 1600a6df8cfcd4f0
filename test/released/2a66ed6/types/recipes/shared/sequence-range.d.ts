import type { Coordination } from '../../client/index.ts';
import { type WaitOptions } from '../recipe/waiting.ts';
export interface SequenceRangeOptions {
    readonly path: string;
    readonly block?: number;
}
export declare class SequenceRange {
    #private;
    constructor(client: Coordination, { path, block }: SequenceRangeOptions);
    get path(): string;
    next(options?: WaitOptions): Promise<number>;
    stop(): Promise<void>;
}
