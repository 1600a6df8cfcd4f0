/** Workers that pull their attempts over HTTP. */
export type { RunOptionsByHandler } from './handler/run-options.ts';
export * from './hosting/call-hosts.ts';
export { MISUSE_CODES } from './hosting/exchange.ts';
export * from './hosting/hosting-budget.ts';
export { parseReportedResult } from './hosting/reported-result.ts';
export { findBatchProblem, toEventOffers } from './pool/handler-catalog.ts';
export * from './remote/remote-pool.ts';
export * from './remote/remote-worker-store.ts';
export { ChildService } from './session/child-service.ts';
export { tryRecordStop } from './session/record-stop.ts';
export { checkStreamName, toStreamFailure } from './streams/attempt-streams.ts';
export { encodeStreamValue } from './streams/chunk-encoder.ts';
export { AttemptValues, toCheckpointRecord } from './values/attempt-values.ts';
