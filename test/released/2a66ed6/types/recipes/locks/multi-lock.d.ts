import type { Coordination } from '../../client/index.ts';
import type { Lease } from '../contenders/lease.ts';
import type { Participant } from '../contenders/participants.ts';
import type { AcquireOptions, Lock, LockOptions } from './lock.ts';
export type MultiLockOptions = (Omit<LockOptions, "path"> & {
    readonly paths: readonly string[];
}) | {
    readonly locks: readonly Lock[];
};
export interface MultiLease extends Lease {
    readonly leases: readonly Lease[];
}
export declare class MultiLock implements Lock {
    #private;
    readonly path: string;
    constructor(client: Coordination, options: MultiLockOptions);
    acquire(options?: AcquireOptions): Promise<MultiLease>;
    run<T>(work: (lease: MultiLease) => Promise<T> | T, options?: AcquireOptions): Promise<T>;
    participants(): Promise<readonly Participant[]>;
    askToRevoke(): Promise<number>;
}
