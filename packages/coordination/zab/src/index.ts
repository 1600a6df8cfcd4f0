/** Zab, the atomic broadcast protocol, over opaque entries. A pure state machine with no znodes, sockets or disks. */

export type { LinkId, ZabEvent } from './event.ts';
export type { Entry, Origin, SnapshotSource, ZabHost } from './host.ts';
export type { EpochStart, Lineage } from './lineage.ts';
export type { EnsembleMember, MemberId, Membership } from './membership.ts';
export {
  type Message,
  readMembership,
  readMessage,
  writeMembership,
  writeMessage,
  writeProposal,
  writeSlice,
  writeSnapshotEnd,
} from './message.ts';
export type { Notification, Vote } from './notification.ts';
export { disputed, diverged, type Obstacle } from './obstacle.ts';
export { ZAB_DEFAULTS, type ZabOptions } from './options.ts';
export type { Epochs, OutgoingSnapshot, ZabNote, ZabOutbox } from './outbox.ts';
export type { LearnerStatus, Timing, ZabStatus, ZabTally } from './status.ts';
export { Zab } from './zab.ts';
export { counterOf, epochOf, nextZxid } from './zxid.ts';
