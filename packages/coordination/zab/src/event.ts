import type { MemberId } from './membership.ts';
import type { Notification } from './notification.ts';

/** Identifies a stream between a learner and its leader. Assigned by the server, and never reused within a process. */
export type LinkId = number;

/** The inputs of `Zab`. All input, including time, arrives through `step`. */
export type ZabEvent =
  /** An election notification. These may be lost, duplicated or reordered; only the latest matters. */
  | { readonly kind: 'notified'; readonly notification: Notification }
  /**
   * An authenticated stream to another member is open: `dialled` at the outbox's request, or `accepted` from a member
   * that wants to follow.
   */
  | {
      readonly kind: 'link_opened';
      readonly link: LinkId;
      readonly peer: MemberId;
      readonly origin: 'dialled' | 'accepted';
    }
  /** One complete message, `bytes[start, end)`, delivered in send order. The buffer must not be modified afterwards. */
  | {
      readonly kind: 'message';
      readonly link: LinkId;
      readonly bytes: Buffer;
      readonly start: number;
      readonly end: number;
    }
  /** Part of a message has arrived. On a slow link, a large one takes longer than a member may be silent. */
  | { readonly kind: 'receiving'; readonly link: LinkId }
  /** A stream was closed by either side. No more messages arrive on it. */
  | { readonly kind: 'link_closed'; readonly link: LinkId }
  /** The server stopped or resumed reading from the leader, to let the disk catch up. */
  | { readonly kind: 'reading'; readonly state: 'paused' | 'resumed' }
  /** Every entry up to and including `zxid` is on this member's disk. */
  | { readonly kind: 'persisted'; readonly zxid: number }
  /** The truncation requested by the outbox is complete. */
  | { readonly kind: 'truncated' }
  /** The snapshot requested by the outbox has replaced everything on disk. */
  | { readonly kind: 'installed' }
  /** The storage failed, so the member leaves the quorum. Entries after the last `persisted` are lost. */
  | { readonly kind: 'storage_failed' }
  | { readonly kind: 'storage_recovered' }
  /** Time passed. Send it at least as often as `wakeInMs` requests. */
  | { readonly kind: 'timer' };
