/** Workers that pull their attempts over HTTP. */

export { checkStreamName, toStreamFailure } from '@reeve/attempts/streams/attempt-streams';
export { encodeStreamValue } from '@reeve/attempts/streams/chunk-encoder';
export { MISUSE_CODES } from '@reeve/durable/hosts/exchange';
export * from '@reeve/durable/hosts/hosting-budget';
export { parseReportedResult } from '@reeve/durable/hosts/reported-result';
export type { RunOptionsByHandler } from '@reeve/durable/hosts/run-options';
export { findBatchProblem, toEventOffers } from './pool/handler-catalog.ts';
export * from './remote/call-hosts.ts';
export * from './remote/remote-pool.ts';
export * from './remote/remote-worker-store.ts';
export { ChildService } from './session/child-service.ts';
export { tryRecordStop } from './session/record-stop.ts';
export { AttemptValues, toCheckpointRecord } from './values/attempt-values.ts';
