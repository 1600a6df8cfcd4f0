/** A ZooKeeper-protocol client with automatic reconnection, typed watches and coded errors. */
export { OWNER_USER } from '@reeve/wire';
export type { ClientTls } from './auth/tls.ts';
export * from './client.ts';
export { ClientError, type ClientErrorCode, type ClientFacts, type Outcome } from './client-error.ts';
export type { AuthInfo, ClientOptions, SessionKey } from './client-options.ts';
export * from './coordination.ts';
export { estimateDataBytes, type ReadManyOptions, readMany } from './read-many.ts';
export { MULTI_BYTES_TARGET, ZNODE_HEAP_BYTES } from './server-limits.ts';
export { endSession } from './session/end-session.ts';
export { monotonicClock } from './session/monotonic-clock.ts';
export { isFinal, nextState, type SessionEvent, type SessionState } from './session/session-state.ts';
export { waitPatiently } from './session/stall-timers.ts';
export type { GrowingPart, StorageUsage, WriteLimit, WriteRule } from './write-limit.ts';
