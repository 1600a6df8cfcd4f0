import type { Coordination } from '../../client/index.ts';
import { Contender } from '../contenders/contender.ts';
import type { Lease } from '../contenders/lease.ts';
import { type Participant } from '../contenders/participants.ts';
import type { AcquireOptions, Lock, LockOptions } from './lock.ts';
export interface FairLockOptions extends LockOptions {
    readonly name: string;
    readonly ahead: (contenders: readonly string[], own: number) => string | undefined;
    readonly shared?: (owner: unknown) => Contender | undefined;
}
export declare class FairLock implements Lock {
    #private;
    readonly path: string;
    constructor(client: Coordination, options: FairLockOptions);
    acquire(options?: AcquireOptions): Promise<Lease>;
    run<T>(work: (lease: Lease) => Promise<T> | T, options?: AcquireOptions): Promise<T>;
    participants(): Promise<readonly Participant[]>;
    askToRevoke(): Promise<number>;
    placeOf(owner: unknown): Contender | undefined;
}
