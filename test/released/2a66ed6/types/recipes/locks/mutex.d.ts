import type { Coordination } from '../../client/index.ts';
import { FairLock } from './fair-lock.ts';
import type { LockOptions } from './lock.ts';
export interface MutexOptions extends LockOptions {
    readonly name?: string;
}
export declare class Mutex extends FairLock {
    constructor(client: Coordination, { name, ...options }: MutexOptions);
}
