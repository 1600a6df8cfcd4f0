/** A ZooKeeper-protocol client with automatic reconnection, typed watches and coded errors. */
export { OWNER_USER } from '@reeve/wire';
export * from './client.ts';
export { ClientError, type ClientErrorCode, type ClientFacts, type Outcome } from './client-error.ts';
export type { AuthInfo, ClientOptions, SessionKey } from './client-options.ts';
export * from './coordination.ts';
export { endSession } from './end-session.ts';
export { monotonicClock } from './monotonic-clock.ts';
export { estimateDataBytes, type ReadManyOptions, readMany } from './read-many.ts';
export { MULTI_BYTES_TARGET, ZNODE_HEAP_BYTES } from './server-limits.ts';
export { isFinal, nextState, type SessionEvent, type SessionState } from './session-state.ts';
export { waitPatiently } from './stall-timers.ts';
export type { ClientTls } from './tls.ts';
export type { GrowingPart, StorageUsage, WriteLimit, WriteRule } from './write-limit.ts';
