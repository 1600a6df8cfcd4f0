import type { Coordination } from '../../client/index.ts';
import { type WaitOptions } from '../recipe/waiting.ts';
export declare class Barrier {
    #private;
    readonly path: string;
    constructor(client: Coordination, path: string);
    isClosed(options?: WaitOptions): Promise<boolean>;
    close(options?: WaitOptions): Promise<void>;
    open(options?: WaitOptions): Promise<void>;
    wait(options?: WaitOptions): Promise<void>;
}
