import type { SafetyOptions } from '../contenders/contender.ts';
import type { Lease } from '../contenders/lease.ts';
import type { Participant } from '../contenders/participants.ts';
import type { WaitOptions } from '../recipe/waiting.ts';
export interface LockOptions extends SafetyOptions {
    readonly path: string;
    readonly data?: Uint8Array | undefined;
}
export interface AcquireOptions extends WaitOptions {
    readonly owner?: unknown;
}
export interface Lock {
    readonly path: string;
    acquire(options?: AcquireOptions): Promise<Lease>;
    run<T>(work: (lease: Lease) => Promise<T> | T, options?: AcquireOptions): Promise<T>;
    participants(): Promise<readonly Participant[]>;
    askToRevoke(): Promise<number>;
}
