/** The ZooKeeper client protocol: operations, codecs, framing, error codes and path validation. */
export * from './connect.ts';
export {
  isSupportedExchange,
  type Md5,
  SASL_REALM,
  SASL_URI,
  type SaslProof,
  saslAnswer,
  saslChallenge,
  saslDirectives,
  saslProof,
} from './digest-md5.ts';
export * from './error-codes.ts';
export * from './frame.ts';
export * from './jute.ts';
export { replyHeader, requestHeader, SPECIAL_XIDS } from './messages.ts';
export type { MultiPart, MultiReadPart, MultiResult } from './multi.ts';
export * from './ops.ts';
export * from './owner-login.ts';
export * from './path.ts';
export { PathMap } from './path-map.ts';
export * from './reader.ts';
export * from './records.ts';
export * from './recurring-acl.ts';
export * from './session-id.ts';
export { type Octets, Span } from './span.ts';
export { span } from './span-codec.ts';
export * from './watch-event.ts';
export { WatchedAncestors } from './watched-ancestors.ts';
export * from './wire-error.ts';
export * from './writer.ts';
