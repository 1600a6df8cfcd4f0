import type { Coordination, TransactionPart } from './coordination.ts';

/** An operation that may take more room. */
export type GrowingPart = Extract<TransactionPart, { readonly op: 'create' | 'setData' }>;

/** When and how a write is refused. */
export interface WriteRule {
  /** The share of the capacity from which it is refused. At least 1. */
  readonly ceiling: number;
  readonly code: 'quota_exceeded' | 'throttled_op';
}

/** How much of a server's memory an application takes, and may take. */
export interface StorageUsage {
  readonly usedBytes: number;
  readonly capacityBytes: number;
}

/** Makes a client refuse writes for a server that would accept them until it runs out of memory. */
export interface WriteLimit {
  /** Called repeatedly while the client writes. `undefined` ends the limit, for a server that protects itself. */
  readUsage(client: Pick<Coordination, 'multiRead' | 'chroot'>): Promise<StorageUsage | undefined>;
  /** Returns `undefined` for an operation that is never refused. */
  classify(part: GrowingPart): WriteRule | undefined;
}
