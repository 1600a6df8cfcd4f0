import { randomBytes } from 'node:crypto';
import type { Logger } from '@reeve/base';
import type { MemberId } from '@reeve/zab';
import type { RateLimitedLog } from '../rate-limited-log.ts';
import type { MemberAllowlist } from './member-allowlist.ts';
import { type HandshakeParams, NONCE_BYTES, type Purpose } from './peer-handshake.ts';
import type { PeerTransport } from './peer-transport.ts';

/** State shared by all connections to other members. */
export interface PeerContext {
  readonly self: MemberId;
  /** The ensemble's shared secret, if any. */
  readonly secret: Buffer | undefined;
  readonly transport: PeerTransport;
  /** The source address allowlist, used when members do not authenticate. Undefined allows any address. */
  readonly addresses: MemberAllowlist | undefined;
  /** Returns the host in a member's `server.N` line, if it has one. */
  readonly hostOf: (member: MemberId) => string | undefined;
  /** Timeout for connecting, including the handshake. */
  readonly connectTimeoutMs: number;
  readonly logger: Logger;
  /** The log for errors caused by other members. */
  readonly throttledLog: RateLimitedLog;
}

/** Creates the local parameters of a handshake, with a fresh nonce. */
export function createHandshakeParams(
  { self, secret }: PeerContext,
  purpose: Purpose,
  binding: Buffer,
): HandshakeParams {
  return { self, purpose, secret, binding, nonce: randomBytes(NONCE_BYTES) };
}
