import type { Lifetime } from '@reeve/tree';
import type { Reader } from '@reeve/wire';

/** A znode's type, and the creation zxid that identifies it. */
export interface ZnodeOrigin {
  readonly czxid: number;
  readonly lifetime: Lifetime;
  /** The TTL of a `ttl` znode, otherwise 0. */
  readonly ttlMs: number;
}

const CONTAINER_OWNER = 0x80000000;
const TTL_MARK = 0xff000000;
const RESERVED_BITS = 0x00ffff00;
const TWO_32 = 4294967296;

/**
 * Decodes a stored `ephemeralOwner` (see ZooKeeper's `EphemeralType`). It is 0, a session id, the container constant,
 * or a marker byte with a TTL in the low 40 bits.
 */
export function readOwner(reader: Reader): Pick<ZnodeOrigin, 'lifetime' | 'ttlMs'> {
  const high = reader.int() >>> 0;
  const low = reader.int() >>> 0;
  if (high === 0 && low === 0) return { lifetime: 'persistent', ttlMs: 0 };
  if (high === CONTAINER_OWNER && low === 0) return { lifetime: 'container', ttlMs: 0 };
  const isTtl = high >= TTL_MARK && (high & RESERVED_BITS) === 0;
  return isTtl ? { lifetime: 'ttl', ttlMs: (high & 0xff) * TWO_32 + low } : { lifetime: 'ephemeral', ttlMs: 0 };
}
