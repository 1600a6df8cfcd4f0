import type { Resources } from '@reeve/tree';
import type { ZabEvent } from '@reeve/zab';

/** Assigned by the server, and never reused within a process. */
export type ConnectionId = number;

/** Why the storage cannot accept more entries. */
export interface StorageFault {
  readonly code: 'disk_full' | 'disk_failed';
  /** The underlying I/O error, for the log. */
  readonly reason: string;
}

/**
 * The inputs of a replica. All input, including time, arrives through `step`, so the same events produce the same
 * output in production and in the simulator.
 */
export type ReplicaEvent =
  /** A client connected; `address` is its IP address, for ACLs of scheme `ip`. */
  | {
      readonly kind: 'opened';
      readonly connection: ConnectionId;
      readonly address: string;
      /** Subject of the verified client certificate. Absent without TLS. */
      readonly x509?: string;
    }
  /** A client sent one complete frame, `bytes[start, end)`. The buffer must not be modified afterwards. */
  | {
      readonly kind: 'frame';
      readonly connection: ConnectionId;
      readonly bytes: Buffer;
      readonly start: number;
      readonly end: number;
    }
  /** Like `frame`, but it waited longer than the throttle limit. It is rejected where ZooKeeper would reject it. */
  | {
      readonly kind: 'late_frame';
      readonly connection: ConnectionId;
      readonly bytes: Buffer;
      readonly start: number;
      readonly end: number;
    }
  /** A connection in the outbox's `stalled` list can take more replies. */
  | { readonly kind: 'resumed'; readonly connection: ConnectionId }
  /** A client is active, but its requests have not arrived in full or are deferred. Renews its session. */
  | { readonly kind: 'heard'; readonly connection: ConnectionId }
  /** A connection was closed by either side. The session lives on until it expires or is closed. */
  | { readonly kind: 'closed'; readonly connection: ConnectionId }
  /** A replication event. Storage events have their own kinds below. */
  | {
      readonly kind: 'zab';
      readonly event: Exclude<ZabEvent, { kind: 'persisted' | 'storage_failed' | 'storage_recovered' }>;
    }
  /** The server has measured its memory and disk. Until the first measurement, they count as unlimited. */
  | { readonly kind: 'measured'; readonly resources: Resources }
  /** Every entry up to and including `zxid` is on disk. */
  | { readonly kind: 'persisted'; readonly zxid: number }
  /**
   * A storage write failed. Entries after the last `persisted` may or may not be on disk, so the connections waiting
   * for them are closed, and writes are rejected until the storage recovers (docs/internals/adr/0014).
   */
  | { readonly kind: 'storage_failed'; readonly fault: StorageFault }
  /** The storage accepts entries again, and holds nothing beyond the last `persisted`. */
  | { readonly kind: 'storage_recovered' }
  /**
   * Time passed; expires sessions. Sent at least twice per tick, even when idle, and after the frames of the same turn.
   * The session clock advances by at most one tick per step.
   */
  | { readonly kind: 'tick' };
