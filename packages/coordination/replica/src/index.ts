/** One member of an ensemble as a state machine: `step(event)` in, `Outbox` out. */
export {
  type ClassifyWrite,
  type GrowingWrite,
  keyNameHashes,
  type MeasureSubtree,
} from '@reeve/tree';
export { counterOf, type Entry, epochOf, nextZxid } from '@reeve/zab';
export type { AuditedOperation, AuditNote } from './auth/audit.ts';
export type { SaslOptions } from './auth/sasl-exchange.ts';
export { KNOWN_PASSWORD } from './clients/connection.ts';
export { isDisputed } from './comparison/comparisons.ts';
export * from './event.ts';
export { membershipText } from './membership-text.ts';
export { type ReplicaOptions, replicaDefaults } from './options.ts';
export * from './outbox.ts';
export { Replica } from './replica.ts';
export type { Session } from './sessions.ts';
export type { ConnectionStatus, ReplicaStatus } from './status.ts';
