import type { Coordination } from '../../client/index.ts';
import type { Lease } from '../contenders/lease.ts';
import { type Participant } from '../contenders/participants.ts';
import { type WaitOptions } from '../recipe/waiting.ts';
import type { LockOptions } from './lock.ts';
export interface SemaphoreOptions extends LockOptions {
    readonly leases: number;
    readonly countPath?: string;
}
export declare class Semaphore {
    #private;
    readonly path: string;
    constructor(client: Coordination, options: SemaphoreOptions);
    acquire(options?: WaitOptions): Promise<Lease>;
    run<T>(work: (lease: Lease) => Promise<T> | T, options?: WaitOptions): Promise<T>;
    participants(): Promise<readonly Participant[]>;
    size(): Promise<number>;
    resize(leases: number): Promise<void>;
    askToRevoke(): Promise<number>;
}
