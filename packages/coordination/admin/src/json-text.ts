import type { SessionId } from '@reeve/wire';
import { configure } from 'safe-stable-stringify';

const stringify = configure({ bigint: true, deterministic: false });

/** Formats indented JSON. Like ZooKeeper, writes 64-bit integers without losing precision. */
export function jsonText(value: unknown): string {
  return `${stringify(value, null, 2)}\n`;
}

/** Converts a session id to a signed 64-bit integer, as Java represents it. */
export function signedId(id: SessionId): bigint {
  return BigInt.asIntN(64, BigInt(`0x${id}`));
}
