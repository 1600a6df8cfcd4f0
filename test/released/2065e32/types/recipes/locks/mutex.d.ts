import type { Coordination } from '../../client/index.ts';
import { LineLock } from './line-lock.ts';
import type { LockOptions } from './lock.ts';
export interface MutexOptions extends LockOptions {
    readonly name?: string;
}
export declare class Mutex extends LineLock {
    constructor(client: Coordination, { name, ...options }: MutexOptions);
}
