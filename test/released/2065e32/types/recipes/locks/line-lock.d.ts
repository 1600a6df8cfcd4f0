import type { Coordination } from '../../client/index.ts';
import type { Lease } from '../line/lease.ts';
import { type Participant } from '../line/participants.ts';
import { Place } from '../line/place.ts';
import type { AcquireOptions, Lock, LockOptions } from './lock.ts';
export interface LineLockOptions extends LockOptions {
    readonly name: string;
    readonly ahead: (line: readonly string[], own: number) => string | undefined;
    readonly shared?: (owner: unknown) => Place | undefined;
}
export declare class LineLock implements Lock {
    #private;
    readonly path: string;
    constructor(client: Coordination, options: LineLockOptions);
    acquire(options?: AcquireOptions): Promise<Lease>;
    run<T>(work: (lease: Lease) => Promise<T> | T, options?: AcquireOptions): Promise<T>;
    participants(): Promise<readonly Participant[]>;
    askToRevoke(): Promise<number>;
    placeOf(owner: unknown): Place | undefined;
}
